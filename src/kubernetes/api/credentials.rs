//! Logins and certificates for ScyllaDB nodes, from Secrets and ConfigMaps.

use crate::{
    client::{
        cql::Login,
        scylla::ask::Access,
        tls::{Checks, Options, Pem, Tls},
    },
    crd::ClusterRef,
    error::api_error_text,
};
use group0_types::text::decode;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::{Api, Client};
use std::{collections::BTreeMap, time::Duration};

/// The key of the certificate authority in a Secret.
const CA: &str = "ca.crt";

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
                "the credentials Secret lacks the key {key}. Add the key to the Secret that is \
                 named in spec.clusterRef.scylla.credentialsSecretRef or --credentials-secret"
            )
        })?;
        // A Secret that is made from a file has the line end that the editor added.
        decode(bytes).map(|(text, _)| text.trim_end_matches(['\r', '\n']).to_owned()).map_err(
            |_| {
                format!(
                    "the value of {key} in the credentials Secret is not UTF-8 text. Correct it in \
                 the Secret that is named in spec.clusterRef.scylla.credentialsSecretRef or \
                 --credentials-secret"
                )
            },
        )
    };
    Ok(Login { user: part("username")?, password: part("password")?, is_only_for_pods: false })
}

/// Builds the TLS settings from a Secret: the CA from `ca.crt`, and an optional client certificate
/// from `tls.crt` and `tls.key`. If the Secret contains `serverName`, the certificate of every node
/// must be valid for that name.
fn tls(data: &Data, checks: Checks) -> Result<Tls, String> {
    let ca = data.get(CA).ok_or(
        "the Secret named in spec.clusterRef.tlsSecretRef lacks the key ca.crt. Add it, or name a \
         ConfigMap with the authority in spec.clusterRef.scylla.caConfigMapRef",
    )?;
    let identity = data.get("tls.crt").zip(data.get("tls.key"));
    let pem = Pem {
        ca,
        identity: identity.map(|(certificate, key)| (certificate.as_slice(), key.as_slice())),
    };
    let text = |key: &str| data.get(key).and_then(|bytes| decode(bytes).ok()).map(|(text, _)| text);
    let (name, passphrase) = (text("serverName"), text("keyPassword"));
    let options = Options {
        server_name: name.as_deref().map(str::trim),
        passphrase: passphrase.as_deref().map(|it| it.trim_end_matches(['\r', '\n'])),
        checks,
        ..Options::default()
    };
    Tls::with(&pem, options).map_err(|why| why.to_string())
}

/// The login and the certificates that a `Group0Upgrade` names, as they are stored.
#[derive(PartialEq, Eq)]
pub(crate) struct Stored {
    login: Option<Data>,
    tls: Option<Data>,
}

impl Stored {
    pub async fn read(
        client: &Client,
        namespace: &str,
        cluster: &ClusterRef,
    ) -> Result<Self, String> {
        let secrets = Api::namespaced(client.clone(), namespace);
        let scylla = cluster.scylla.clone().unwrap_or_default();
        let mut stored = Self { login: None, tls: None };
        if let Some(name) = &scylla.credentials_secret_ref {
            stored.login = Some(read(&secrets, name).await?);
        }
        if let Some(name) = &cluster.tls_secret_ref {
            stored.tls = Some(read(&secrets, name).await?);
        }
        if let Some(name) = &scylla.ca_config_map_ref {
            let map = Api::<ConfigMap>::namespaced(client.clone(), namespace).get(name).await;
            let map = map.map_err(|error| {
                format!("the ConfigMap {name} cannot be read: {}", api_error_text(&error))
            })?;
            let mut data = map.data.unwrap_or_default();
            let ca = data.remove("ca-bundle.crt").or_else(|| data.remove(CA));
            let ca = ca.ok_or_else(|| {
                format!("the ConfigMap {name} has neither ca-bundle.crt nor {CA}")
            })?;
            stored.tls.get_or_insert_default().insert(CA.into(), ca.into_bytes());
        }
        Ok(stored)
    }

    /// Returns the settings for connections to the nodes. `limit` is the time for one answer.
    pub fn access(&self, cluster: &ClusterRef, limit: Duration) -> Result<Access, String> {
        let scylla = cluster.scylla.clone().unwrap_or_default();
        let skips_name = scylla.skip_name_check == Some(true);
        let checks = if skips_name { Checks::WithoutName } else { Checks::All };
        Ok(Access {
            login: self.login.as_ref().map(login).transpose()?,
            tls: self.tls.as_ref().map(|data| tls(data, checks)).transpose()?,
            cql_port: scylla.cql_port,
            api_port: scylla.api_port,
            limit,
        })
    }
}
