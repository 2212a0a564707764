//! Reads which listeners use TLS, and with which certificates. `server_encryption_options` applies
//! to peers, `admin_encryption_options` to the Admin service, and `client_encryption_options` to
//! CQL clients.
//!
//! Connections between peers use mutual TLS, as do those from the operator to the Admin service.
//! Incomplete or unknown options are an error: a node never listens without the encryption that its
//! configuration asks for.

use super::keys::{ConfigError, Keys, Section};
use group0_api::tls::{Files, Part, SERVER_NAME, ServerName};
use std::path::PathBuf;

/// The options for connections between nodes.
pub const INTERNODE: &str = "server_encryption_options";
/// The options for the Admin service.
pub const ADMIN: &str = "admin_encryption_options";

/// The keys that mutual TLS needs, as text for error messages.
const ALL: &str = "certificate, keyfile and truststore";

/// The options for CQL clients.
pub const CQL: &str = "client_encryption_options";

/// TLS for CQL clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cql {
    /// The node's certificate and key, and the authorities that may issue client certificates.
    pub files: Files,
    /// Whether each client must present a certificate.
    pub must_prove: bool,
}

/// TLS between nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Internode {
    /// The node's certificate and key, and the authorities that may issue the certificates of
    /// peers.
    pub files: Files,
    /// The name that the certificate of each peer must contain.
    pub server_name: ServerName<'static>,
}

/// Reads `server_encryption_options`. Returns `None` if connections between nodes are not
/// encrypted.
pub fn internode(keys: &mut Keys) -> Result<Option<Internode>, ConfigError> {
    const MODE: &str = "internode_encryption";
    let known =
        [MODE, "certificate", "keyfile", "truststore", "server_name", "require_client_auth"];
    let options = keys.section(INTERNODE)?;
    keys.show(&options, &known);

    match options.optional::<String>(MODE)?.as_deref() {
        None | Some("none" | "false") => check_disabled(&options, MODE).map(|()| None),
        Some("all") => {
            check_known(&options, &known)?;
            Ok(Some(Internode { files: files(&options)?, server_name: server_name(&options)? }))
        }
        Some(other) => Err(options.bad(MODE, format!("is {other}, expected none or all"))),
    }
}

/// Reads `admin_encryption_options`: the files, or `None` if TLS is not enabled, and the option
/// `allow_node_certificate`.
pub fn admin(keys: &mut Keys) -> Result<(Option<Files>, bool), ConfigError> {
    const NODES: &str = "allow_node_certificate";
    let known = ["enabled", "certificate", "keyfile", "truststore", "require_client_auth", NODES];
    let options = keys.section(ADMIN)?;
    keys.show(&options, &known);

    let allows_nodes = options.optional(NODES)? == Some(true);
    if options.optional("enabled")? != Some(true) {
        check_disabled(&options, "enabled")?;
        return Ok((None, allows_nodes));
    }

    check_known(&options, &known)?;
    Ok((Some(files(&options)?), allows_nodes))
}

/// Reads `client_encryption_options`. Returns `None` if client encryption is not enabled. As in
/// ScyllaDB, CQL clients need a certificate only with `require_client_auth: true`. Otherwise, no
/// truststore is needed.
pub fn cql(keys: &mut Keys) -> Result<Option<Cql>, ConfigError> {
    let known = ["enabled", "certificate", "keyfile", "truststore", "require_client_auth"];
    let options = keys.section(CQL)?;
    keys.show(&options, &known);

    if options.optional("enabled")? != Some(true) {
        check_disabled(&options, "enabled")?;
        return Ok(None);
    }

    check_known(&options, &known)?;
    let must_prove = options.optional("require_client_auth")? == Some(true);
    let needs = if must_prove { ALL } else { "certificate and keyfile" };
    let certificate = path(&options, Part::Certificate, needs)?;
    let truststore =
        if must_prove { path(&options, Part::Truststore, needs)? } else { certificate.clone() };
    let files = Files { keyfile: path(&options, Part::Keyfile, needs)?, certificate, truststore };
    Ok(Some(Cql { files, must_prove }))
}

/// Returns an error if options without TLS still ask for it. `switch` is the option that enables it.
fn check_disabled(options: &Section, switch: &str) -> Result<(), ConfigError> {
    const CLIENT_AUTH: &str = "require_client_auth";
    if options.optional(CLIENT_AUTH)? == Some(true) {
        let why = format!(
            "is true, but TLS is off, so clients would need no certificate. Enable TLS with \
             {switch}, or remove {CLIENT_AUTH}"
        );
        return Err(options.bad(CLIENT_AUTH, why));
    }

    let has_certificate = options.optional::<String>("certificate")?.is_some();
    if has_certificate && options.optional::<String>(switch)?.is_none() {
        let why = "is missing, so the certificate would not be used. Set it, to turn TLS on or off";
        return Err(options.bad(switch, why));
    }
    Ok(())
}

/// Returns an error for an option that the node would ignore. It may be a list of revoked
/// certificates, or a misspelt `require_client_auth`.
fn check_known(options: &Section, known: &[&str]) -> Result<(), ConfigError> {
    match options.options().find(|option| !known.contains(option)) {
        Some(option) => {
            let why = format!("is not supported. Remove it; the options are {}", known.join(", "));
            Err(options.bad(option, why))
        }
        None => Ok(()),
    }
}

fn files(options: &Section) -> Result<Files, ConfigError> {
    if options.optional("require_client_auth")? == Some(false) {
        let why =
            "is false, but both sides must present a certificate: set it to true or leave it out";
        return Err(options.bad("require_client_auth", why));
    }
    Ok(Files {
        certificate: path(options, Part::Certificate, ALL)?,
        keyfile: path(options, Part::Keyfile, ALL)?,
        truststore: path(options, Part::Truststore, ALL)?,
    })
}

/// Returns the path of one file: the certificate, the private key or the truststore. If the option
/// for that file is missing, returns an error that lists all required options (the parameter
/// `needs`).
fn path(options: &Section, part: Part, needs: &str) -> Result<PathBuf, ConfigError> {
    let key = part.to_string();
    let missing = || options.bad(&key, format!("is missing; encryption needs {needs}"));
    options.optional::<String>(&key)?.map(PathBuf::from).ok_or_else(missing)
}

fn server_name(options: &Section) -> Result<ServerName<'static>, ConfigError> {
    const KEY: &str = "server_name";
    let name = options.optional(KEY)?.unwrap_or_else(|| SERVER_NAME.to_owned());
    let wrong = |error| options.bad(KEY, format!("is {name}: {error}"));
    ServerName::try_from(name.clone()).map_err(wrong)
}
