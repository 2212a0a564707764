//! Rolls in simulated clusters, by the planner and the audit of the product. Requests are lost, late and
//! repeated, other nodes crash, and the program is killed. `GROUP0_SCYLLA_SEEDS` gives the number of seeds.

mod machines;
mod pods;
mod world;
