//! Tests the I/O layer of the node (`group0-node`) over real sockets on 127.x. The tests run whole
//! nodes, but replace the state machine of each node by a script. All nodes run in the test's own
//! process.

mod orders;
mod rest;
mod rpc;
mod show;
mod tls;
mod toy;
