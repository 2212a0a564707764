//! The I/O layer of the metadata node. It carries out the decisions of `group0-core` on disk and
//! network.
//!
//! [`node::start`] assembles a node in this order: [`config`], [`listeners`], [`disk`], the core
//! and [`driver`]. The driver is the loop that passes each input to the core and carries out the
//! result. Other tasks send their inputs to this loop through [`port`]. The loop sends messages to
//! peers through [`rpc`].
//!
//! Other modules:
//!
//! * [`clients`] opens and closes the CQL server, which is in [`cql`]
//! * [`admin`] and [`http`] have the Admin service and the REST API
//! * [`credentials`] checks the passwords of clients
//! * [`tls`] reads the certificates
//! * [`telemetry`] writes the logs
//! * [`program`] restarts the process in place
//! * [`descriptors`] reads and raises the limit of open files
//! * [`huge_pages`] limits transparent huge pages to the start
//!
//! `group0-core` makes all decisions. It accesses no files, sockets, clocks or environment
//! variables, so this crate does that for it.

pub mod admin;
pub mod clients;
pub mod config;
pub mod cost;
pub mod cql;
pub mod credentials;
pub mod descriptors;
pub mod disk;
pub mod driver;
pub mod health;
pub mod http;
pub mod huge_pages;
pub mod injection;
pub mod listeners;
pub mod metrics;
pub mod node;
pub mod port;
pub mod program;
pub mod readiness_wait;
pub mod report;
pub mod rpc;
mod schema_text;
pub mod seeds;
pub mod settings;
pub mod telemetry;
pub mod tls;

use group0_core::{
    ids::Now,
    io::{Effects, Input, Reply},
    node::Node,
};

/// Starts the node that the configuration describes.
pub async fn run(config: config::Config) -> Result<node::Running, node::StartError> {
    node::start(config, |settings, image, now| {
        Node::new(settings, &image, now).map_err(|error| error.to_string())
    })
    .await
}

impl driver::Machine for Node {
    fn step(&mut self, now: Now, input: Input) -> Effects {
        Self::step(self, now, input)
    }

    fn read(&self, input: &Input, failure: &str) -> Option<Reply> {
        Self::read(self, input, failure)
    }

    fn note_stored(&mut self) {
        Self::note_stored(self);
    }

    fn forget_unstored(&mut self) {
        Self::forget_unstored(self);
    }
}
