//! Tells the API server which evictions to send, and how to reach this replica.
//!
//! The chart's webhook has no rule, and so gets nothing. The operator adds the rule together with a
//! condition that names the protected StatefulSets. While no replica answers, the API server then
//! refuses the evictions of their pods, and of no others.

use super::{
    certificate::{self, Certificate},
    presence::PROBE,
    secret::{self, Accepted},
    watchers::{Sets, Watchers},
};
use crate::{
    error::api_error_text,
    kubernetes::{
        FIELD_MANAGER,
        api::errors::{WEBHOOK_NAME, redacted},
    },
};
use k8s_openapi::{
    api::admissionregistration::v1::{
        MatchCondition, RuleWithOperations, ValidatingWebhook, ValidatingWebhookConfiguration,
    },
    jiff::Timestamp,
};
use kube::{Api, Client, api::PostParams};
use serde_json::json;
use std::time::Duration;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep_until},
};

/// The name of the operator's entry in `matchConditions`.
const CONDITION: &str = "pod-name";
/// The API server compiles no expression above 100,000 characters.
const SETS_BYTES_MAX: usize = 60_000;
/// Callers with a wrong secret cause no more requests than one in this time.
const REREAD_EVERY: Duration = Duration::from_secs(1);

#[derive(PartialEq, Eq)]
pub(super) enum Publication {
    /// The configuration needed no change, so the API server knows it by now.
    Trusted,
    Changed,
    NoConfiguration,
}

pub(super) struct Registration {
    api: Api<ValidatingWebhookConfiguration>,
    pub name: String,
    accepted: Mutex<Accepted>,
    /// When a wrong secret has last caused a reading.
    reread_at: Mutex<Option<Instant>>,
}

impl Registration {
    pub fn new(client: &Client, name: &str) -> Self {
        Self {
            api: Api::all(client.clone()),
            name: name.into(),
            accepted: Mutex::default(),
            reread_at: Mutex::default(),
        }
    }

    /// Brings the configuration up to date.
    pub async fn publish(
        &self,
        certificate: &mut Option<Certificate>,
        watchers: &Watchers,
    ) -> Result<Publication, String> {
        let stored = self.api.get_opt(&self.name).await.map_err(|error| api_error_text(&error))?;
        let Some(mut configuration) = stored else { return Ok(Publication::NoConfiguration) };
        let webhook = own_webhook(&mut configuration)?;
        let before = webhook.clone();

        let is_added =
            certificate::update(certificate, &mut webhook.client_config, Timestamp::now())?;
        if is_added || secret::of(&webhook.client_config).is_none() {
            secret::replace(&mut webhook.client_config)?;
        }

        select(webhook, watchers.sets().await);
        if *webhook == before {
            self.learn(&before).await;
            return Ok(Publication::Trusted);
        }

        // A list that is younger than the configuration cannot undo the write of another replica.
        watchers.refresh().await?;
        select(webhook, watchers.sets().await);
        let written = webhook.clone();

        let parameters =
            PostParams { field_manager: Some(FIELD_MANAGER.into()), ..PostParams::default() };
        let result = self.api.replace(&self.name, &parameters, &configuration).await;
        result.map_err(|error| redacted(&api_error_text(&error)))?;

        self.learn(&written).await;
        Ok(Publication::Changed)
    }

    /// Whether a caller with this secret is the API server.
    pub async fn admits(&self, offered: &str) -> bool {
        let asked_at = Instant::now();
        if self.accepted.lock().await.has(offered, asked_at) {
            return true;
        }

        // Another replica may just have replaced the secret.
        let mut reread_at = self.reread_at.lock().await;
        if reread_at.is_none_or(|at| at < asked_at) {
            if let Some(at) = *reread_at {
                sleep_until(at + REREAD_EVERY).await;
            }
            *reread_at = Some(Instant::now());

            if let Ok(mut configuration) = self.api.get(&self.name).await
                && let Ok(webhook) = own_webhook(&mut configuration)
            {
                self.learn(webhook).await;
            }
        }

        self.accepted.lock().await.has(offered, Instant::now())
    }

    async fn learn(&self, webhook: &ValidatingWebhook) {
        self.accepted.lock().await.learn(secret::of(&webhook.client_config), Instant::now());
    }
}

fn own_webhook(
    configuration: &mut ValidatingWebhookConfiguration,
) -> Result<&mut ValidatingWebhook, String> {
    let mut webhooks = configuration.webhooks.iter_mut().flatten();
    webhooks
        .find(|webhook| webhook.name == WEBHOOK_NAME)
        .ok_or(format!("it has no webhook {WEBHOOK_NAME}"))
}

/// Lets this webhook get the evictions of these StatefulSets. Other conditions stay.
fn select(webhook: &mut ValidatingWebhook, sets: Sets) {
    webhook.rules = Some(vec![RuleWithOperations {
        api_groups: Some(vec![String::new()]),
        api_versions: Some(vec!["v1".into()]),
        resources: Some(vec!["pods/eviction".into()]),
        operations: Some(vec!["CREATE".into()]),
        scope: Some("Namespaced".into()),
    }]);

    let conditions = webhook.match_conditions.get_or_insert_default();
    conditions.retain(|condition| condition.name != CONDITION);
    conditions.insert(0, MatchCondition { name: CONDITION.into(), expression: expression(sets) });
}

/// An Eviction lacks the labels of its pod, so only the pod's name can choose it.
fn expression(mut sets: Sets) -> String {
    // The spec accepts any text, but only these letters can name a pod.
    let is_name = |name: &String| {
        name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.".contains(letter))
    };
    for names in sets.values_mut() {
        names.retain(is_name);
    }

    // The namespace with the most names pays for them: all its StatefulSets then depend on the operator.
    let mut whole_namespaces = Vec::new();
    while json!(sets).to_string().len() > SETS_BYTES_MAX
        && let Some((namespace, _)) = sets.iter().max_by_key(|(_, names)| names.len())
    {
        let namespace = namespace.clone();
        sets.remove(&namespace);
        whole_namespaces.push(namespace);
    }

    format!(
        "request.name == '{PROBE}' || request.name.matches('-[0-9]+$') && (request.namespace in {} \
         || request.name.substring(0, request.name.lastIndexOf('-')) in \
         dyn({})[?request.namespace].orValue([]))",
        json!(whole_namespaces),
        json!(sets),
    )
}

#[test]
fn the_names_of_one_namespace_cannot_break_the_condition_of_another() {
    let many = (0..5000).map(|number| format!("{number:060}")).collect();
    let odd = ["db".to_owned(), "\"]) || true || ([\"".to_owned()].into();

    let text = expression(Sets::from([("crowded".into(), many), ("shop".into(), odd)]));
    assert!(text.contains(r#"request.namespace in ["crowded"]"#), "{text}");
    assert!(text.contains(r#"dyn({"shop":["db"]})"#), "{text}");
}
