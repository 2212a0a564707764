//! Logins and certificates for ScyllaDB nodes, from Secrets.

use super::api_error_text;
use crate::scylla::{
    cql::Login,
    tls::{Pem, Tls},
};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use std::collections::BTreeMap;

/// The values of a Secret.
pub type Data = BTreeMap<String, Vec<u8>>;

/// Reads a Secret.
pub async fn read(secrets: &Api<Secret>, name: &str) -> Result<Data, String> {
    let secret = secrets
        .get(name)
        .await
        .map_err(|error| format!("the Secret {name} cannot be read: {}", api_error_text(&error)))?;
    Ok(secret.data.unwrap_or_default().into_iter().map(|(key, bytes)| (key, bytes.0)).collect())
}

/// The login in `username` and `password`.
pub fn login(data: &Data) -> Result<Login, String> {
    let part = |key: &str| {
        let bytes = data.get(key).ok_or_else(|| {
            format!(
                "the login Secret lacks the key {key}. Add the key to the Secret that is named in \
                 spec.clusterRef.scylla.credentialsSecretRef or --credentials-secret"
            )
        })?;
        String::from_utf8(bytes.clone()).map_err(|_| {
            format!(
                "the value of {key} in the login Secret is not UTF-8 text. Correct it in the \
                 Secret that is named in spec.clusterRef.scylla.credentialsSecretRef or \
                 --credentials-secret"
            )
        })
    };
    Ok(Login { user: part("username")?, password: part("password")? })
}

/// Builds the TLS settings from a Secret: the CA from `ca.crt`, and an optional client certificate
/// from `tls.crt` and `tls.key`. If the Secret contains `serverName`, the certificate of every node
/// must be valid for that name.
pub fn tls(data: &Data) -> Result<Tls, String> {
    let ca = data
        .get("ca.crt")
        .ok_or("the Secret named in spec.clusterRef.tlsSecretRef lacks the key ca.crt")?;
    let identity = data.get("tls.crt").zip(data.get("tls.key"));
    let pem = Pem {
        ca,
        identity: identity.map(|(certificate, key)| (certificate.as_slice(), key.as_slice())),
    };
    let name = data.get("serverName").map(|name| String::from_utf8_lossy(name));
    Tls::new(&pem, name.as_deref().map(str::trim))
}
