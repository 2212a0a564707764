//! The certificates of a test cluster, in one folder. The nodes and the test's own clients share
//! them.

use crate::authority::Authority;
use group0_api::tls::{Client, Files, Identity, SERVER_NAME, ServerName};
use std::{fmt::Write as _, path::PathBuf};

/// The certificates for nodes and clients.
#[derive(Clone)]
pub struct Encryption {
    folder: PathBuf,
    files: Files,
    client: Client,
}

impl Encryption {
    /// Creates an authority and issues the certificates.
    pub fn new(folder: PathBuf) -> Self {
        let files = Authority::new("first").issue(SERVER_NAME).write(&folder);
        let identity = Identity::read(files.clone()).expect("good certificates");
        let client = Client::new(identity, ServerName::try_from(SERVER_NAME).expect("a name"));
        Self { folder, files, client }
    }

    /// Returns the TLS client for connections to the nodes.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Replaces the certificates by new ones of another authority, which becomes the only trusted
    /// one.
    pub fn replace(&self) {
        Authority::new("next").issue(SERVER_NAME).write(&self.folder);
    }

    /// Returns the files of the certificates.
    pub fn files(&self) -> &Files {
        &self.files
    }

    /// Writes the configuration keys of a node, except those for CQL clients.
    pub fn write_keys(&self, yaml: &mut String) {
        self.write_options(yaml, "server", "internode_encryption: all");
        self.write_options(yaml, "admin", "enabled: true");
    }

    /// Writes the configuration keys for CQL clients.
    pub fn write_cql_keys(&self, yaml: &mut String, must_prove: bool) {
        let mode = format!("enabled: true\n  require_client_auth: {must_prove}");
        self.write_options(yaml, "client", &mode);
    }

    fn write_options(&self, yaml: &mut String, of: &str, mode: &str) {
        let Files { certificate, keyfile, truststore } = &self.files;
        writeln!(yaml, "{of}_encryption_options:\n  {mode}").expect("a string takes text");
        for (key, path) in
            [("certificate", certificate), ("keyfile", keyfile), ("truststore", truststore)]
        {
            writeln!(yaml, "  {key}: {}", path.display()).expect("a string takes text");
        }
    }
}
