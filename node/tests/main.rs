//! Tests the shell of one node: its configuration, store, listeners and process.

mod config;
mod cql_clients;
mod damage;
mod descriptors;
mod disk;
mod driver;
mod failing_disk;
mod loopback;
mod memory;
mod overload;
mod process;
