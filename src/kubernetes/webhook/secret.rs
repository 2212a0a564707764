//! The secret by which the webhook recognises the API server. It is the end of the webhook's path,
//! which only readers of the ValidatingWebhookConfiguration know.
//!
//! The API server quotes that path when a call fails. So each replica replaces the secret when it
//! starts, and the operator's own messages leave it out.

use crate::kubernetes::api::errors::WEBHOOK_PATH;
use hyper::Uri;
use k8s_openapi::api::admissionregistration::v1::WebhookClientConfig;
use sha2::{Digest as _, Sha256};
use std::time::Duration;
use tokio::time::Instant;

/// An API server learns of a new path within this time.
const FORMER_LASTS: Duration = Duration::from_secs(10);

/// Returns the secret in this configuration.
pub(super) fn of(config: &WebhookClientConfig) -> Option<&str> {
    let path = match &config.service {
        Some(service) => service.path.as_ref()?,
        None => config.url.as_ref()?,
    };

    let (_, secret) = path.split_once(WEBHOOK_PATH)?;
    Some(secret).filter(|secret| !secret.is_empty())
}

/// Gives this configuration a new secret.
pub(super) fn replace(config: &mut WebhookClientConfig) -> Result<(), String> {
    let mut random = [0; 16];
    let source = group0_api::tls::provider().secure_random;
    source.fill(&mut random).map_err(|_| "the system gives no random numbers")?;
    let path = format!("{WEBHOOK_PATH}{:032x}", u128::from_be_bytes(random));

    if let Some(service) = &mut config.service {
        service.path = Some(path);
        return Ok(());
    }

    let url = config.url.as_ref().and_then(|url| url.parse::<Uri>().ok());
    let server = url.as_ref().and_then(Uri::authority).ok_or("its clientConfig names no host")?;
    config.url = Some(format!("https://{server}{path}"));
    Ok(())
}

/// The secrets that this replica accepts.
#[derive(Default)]
pub(super) struct Accepted {
    present: Option<String>,
    /// With the time of its replacement.
    former: Option<(String, Instant)>,
}

impl Accepted {
    pub fn learn(&mut self, secret: Option<&str>, now: Instant) {
        if self.present.as_deref() != secret {
            self.former = self.present.take().map(|former| (former, now));
            self.present = secret.map(str::to_owned);
        }
    }

    pub fn has(&self, offered: &str, now: Instant) -> bool {
        let former = self.former.iter().filter(|(_, replaced)| now - *replaced < FORMER_LASTS);
        let mut secrets = self.present.iter().chain(former.map(|(secret, _)| secret));

        // The time of a comparison of hashes says nothing about the secret.
        secrets.any(|secret| Sha256::digest(secret) == Sha256::digest(offered))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kubernetes::api::errors::redacted;

    #[test]
    fn a_replaced_secret_soon_ends() {
        let url = Some("https://[::1]:8443/evictions".into());
        let mut config = WebhookClientConfig { url, ..WebhookClientConfig::default() };
        let mut accepted = Accepted::default();
        let now = Instant::now();
        assert!(of(&config).is_none() && !accepted.has("", now));

        replace(&mut config).unwrap();
        let first = of(&config).unwrap().to_owned();
        accepted.learn(Some(&first), now);
        replace(&mut config).unwrap();
        accepted.learn(of(&config), now);

        assert!(accepted.has(&first, now) && !accepted.has(&first, now + FORMER_LASTS));
        assert!(accepted.has(of(&config).unwrap(), now + FORMER_LASTS));
        assert_eq!(
            redacted(&format!("Post \"{}?timeout=25s\"", config.url.unwrap())),
            "Post \"https://[::1]:8443/evictions/…?timeout=25s\""
        );
    }
}
