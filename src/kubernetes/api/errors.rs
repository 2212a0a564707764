//! Converts the errors of the API server. They may quote the name and the path of our webhook.

use crate::{error::api_error_text, stored::journal::Failure};
use kube::Error;

/// The name of the webhook in the chart.
pub(crate) const WEBHOOK_NAME: &str = "evictions.group0.dev";
pub(crate) const WEBHOOK_PATH: &str = "/evictions/";

/// Converts the error of a request to the API server. A request that the API server has refused
/// certainly had no effect. After any other error, such as an unreadable answer, the outcome is
/// unknown.
pub fn failure(error: &Error) -> Failure {
    match error {
        Error::Api(status) if (400..500).contains(&status.code) && status.code != 408 => {
            Failure::Refused(api_error_text(error))
        }
        Error::BuildRequest(_) => Failure::Refused(api_error_text(error)),
        error => Failure::Unknown(api_error_text(error)),
    }
}

/// Returns why an eviction has failed, and the next step if the API server could not call the webhook.
pub(crate) fn eviction_error(error: &Error) -> String {
    let text = redacted(&api_error_text(error));
    if !text.contains(&format!("failed calling webhook \"{WEBHOOK_NAME}\"")) {
        return text;
    }

    format!(
        "{text}. The API server does not reach the eviction webhook. If that lasts, open the \
         chart's evictionWebhook.port of the operator's pods to it"
    )
}

/// Returns an error of the API server without the secret of the webhook, which follows its path.
pub(crate) fn redacted(error: &str) -> String {
    match error.split_once(WEBHOOK_PATH) {
        Some((before, rest)) => {
            let after = rest.trim_start_matches(|letter: char| letter.is_ascii_hexdigit());
            format!("{before}{WEBHOOK_PATH}…{}", redacted(after))
        }
        None => error.to_owned(),
    }
}
