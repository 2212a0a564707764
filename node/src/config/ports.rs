//! Decides on which ports the node listens for CQL clients.

use super::{
    Cql,
    keys::{ConfigError, Keys},
};

const PLAIN: &str = "native_transport_port";
const TLS: &str = "native_transport_port_ssl";
/// The default port for CQL clients.
const DEFAULT: u16 = 9042;

/// Returns the port that the node advertises, and the value of `native_transport_port_ssl`.
/// If TLS is enabled and the two differ, the first has no TLS.
pub fn cql(keys: &mut Keys, tls: Option<&Cql>) -> Result<(u16, Option<u16>), ConfigError> {
    let (is_blank, is_off) = (keys.is_blank(PLAIN), keys.is_null(PLAIN));
    let (plain, tls_port) = (keys.optional::<u16>(PLAIN)?, keys.optional(TLS)?);
    let port = match (plain, tls.zip(tls_port)) {
        (None | Some(0), Some((Cql { must_prove: true, .. }, port))) => port,
        (_, Some((_, port))) if is_off => port,
        (_, None) if is_off && tls_port.is_some() => {
            return Err(ConfigError::bad(format!(
                "{PLAIN} is null, and {TLS} opens only with client_encryption_options, so no CQL \
                 port is left: enable that encryption, or give {PLAIN} a port"
            )));
        }
        (plain, Some((_, tls_port))) if plain.unwrap_or(DEFAULT) != tls_port => {
            let port = plain.unwrap_or(DEFAULT);
            keys.warn(format!(
                "port {port} accepts CQL clients without TLS and without a certificate, beside \
                 {TLS}. To close it, set {PLAIN} to null"
            ));
            port
        }
        (None, _) if is_blank => {
            keys.warn(format!("{PLAIN} has no value, so the node listens on port {DEFAULT}"));
            DEFAULT
        }
        (plain, _) => plain.unwrap_or(DEFAULT),
    };
    Ok((keys.take(PLAIN, port)?, tls_port))
}
