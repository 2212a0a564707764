//! Reads the client certificate that the operator presents to the Admin service of a cluster's
//! nodes. `spec.clusterRef.tlsSecretRef` names the Secret that contains the certificate.

use crate::error::api_error_text;
use group0_api::tls::{Client, Pem};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use std::time::{Duration, Instant};

/// The time between two reads of the Secret with the client certificate. The operator polls the
/// Secret instead of watching it. That way, it needs permission to read this one Secret and nothing
/// more.
const READ_EVERY: Duration = Duration::from_secs(10);

/// The client certificate, as it was last read.
#[derive(Debug, Default)]
pub struct Certificate {
    /// The name of the Secret, and the time of its last reading.
    read: Option<(String, Instant)>,
    version: Option<(String, String)>,
    client: Option<Client>,
    error: Option<String>,
}

impl Certificate {
    /// Reads the Secret again if `READ_EVERY` has passed. Returns whether the certificate has
    /// changed. If it has, the caller must open its connections again. While the Secret cannot be
    /// read, the certificate that was read last stays in use.
    pub async fn refresh(&mut self, secrets: &Api<Secret>, name: Option<&str>) -> bool {
        let Some(name) = name else { return std::mem::take(self).client.is_some() };
        let is_current =
            |(known, at): &(String, Instant)| known == name && at.elapsed() < READ_EVERY;
        if self.read.as_ref().is_some_and(is_current) {
            return false;
        }

        self.read = Some((name.to_owned(), Instant::now()));
        self.error = None;
        match parse(secrets, name).await {
            Ok((version, _))
                if self
                    .version
                    .as_ref()
                    .is_some_and(|known| known.0 == name && known.1 == version) =>
            {
                false
            }
            Ok((version, client)) => {
                self.version = Some((name.to_owned(), version));
                self.client = Some(client);
                true
            }
            Err(why) => {
                let why = format!("the Secret {name} cannot be used: {why}");
                tracing::warn!(secret = name, why, "the client certificate cannot be read");
                self.error = Some(why);
                false
            }
        }
    }

    /// Returns why the last reading has failed.
    pub fn error(&self) -> Option<String> {
        self.error.clone()
    }

    /// Returns the client for TLS connections to the nodes. Returns `None` if `spec` names no
    /// Secret with a certificate. Returns an error if `spec` names a Secret whose certificate has
    /// not been read successfully yet.
    pub fn client(&self, name: Option<&str>) -> Result<Option<Client>, String> {
        match (name, &self.client) {
            (None, _) => Ok(None),
            (Some(_), Some(client)) => Ok(Some(client.clone())),
            (Some(_), None) => Err(self.error.clone().unwrap_or_else(|| {
                "the operator has not read its client certificate yet".to_owned()
            })),
        }
    }
}

async fn parse(secrets: &Api<Secret>, name: &str) -> Result<(String, Client), String> {
    let secret = secrets.get_opt(name).await.map_err(|error| api_error_text(&error))?;
    let secret =
        secret.ok_or("it does not exist; create it, or correct spec.clusterRef.tlsSecretRef")?;
    let data = secret.data.unwrap_or_default();
    let part = |key: &str| {
        data.get(key)
            .map(|bytes| bytes.0.as_slice())
            .ok_or_else(|| format!("it lacks the key {key}"))
    };
    let pem = Pem {
        certificate: part("tls.crt")?,
        keyfile: part("tls.key")?,
        truststore: part("ca.crt")?,
    };
    let client = Client::from_pem(&pem).map_err(|error| error.to_string())?;
    Ok((secret.metadata.resource_version.unwrap_or_default(), client))
}
