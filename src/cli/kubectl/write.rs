//! Applies a change that [`super::change`] has computed. Shows the change, and asks for
//! confirmation if needed. Writes the change only if it still matches what the person saw.

use super::{
    args::{ChangeArguments, REFUSED},
    change::{Change, ChangeRefusal, Request, decide, is_early},
    folded_plan::{SEE_STORED, folded},
    place::Cluster,
    presence,
};
use crate::{
    cli::{
        consent::Consent,
        terminal::{self, text_width, wrapped},
    },
    crd::{Group0Upgrade, PERSON},
    error::Error,
    text::kubectl,
};
use k8s_openapi::jiff::Timestamp;
use kube::{
    ResourceExt as _,
    api::{Patch, PatchParams},
};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How often a write is tried. The operator writes the status of the same object, often several
/// times a second.
const ATTEMPTS: usize = 20;
/// How long a request waits for Kubernetes to process a sync. That usually takes less than a second.
const SETTLING_MAX: Duration = Duration::from_secs(30);
const SETTLING_POLL: Duration = Duration::from_millis(200);

/// Carries out this request. Returns the exit code.
pub async fn run(
    cluster: &Cluster,
    arguments: &ChangeArguments,
    request: &Request,
    consent: &Consent,
) -> Result<u8, Error> {
    let mut object = cluster.find(&arguments.target).await?;
    settle(cluster, &mut object, request).await?;
    let change = match decide(&object, request, Timestamp::now()) {
        Ok(change) => change,
        Err(refusal) => return refused(refusal),
    };
    terminal::write(&announcement(&object, &change, SEE_STORED, text_width()));
    if let Some(doubt) = presence::doubt(cluster, &object).await {
        eprintln!("warning: {doubt}");
    }
    if arguments.dry_run {
        terminal::write("Nothing was changed, because of --dry-run.\n");
        return Ok(0);
    }
    if let Some(why) = objection(&object, &change, consent) {
        eprintln!("{}; nothing was changed", kubectl::completed(&why));
        return Ok(REFUSED);
    }
    write(cluster, object, request, change).await
}

/// Reads the object again until the request can be judged, for at most [`SETTLING_MAX`].
async fn settle(
    cluster: &Cluster,
    object: &mut Group0Upgrade,
    request: &Request,
) -> Result<(), Error> {
    let end = Instant::now() + SETTLING_MAX;
    if is_early(object, request) {
        eprintln!("waiting until Kubernetes has processed a change of the StatefulSet");
    }
    while is_early(object, request) && Instant::now() < end {
        sleep(SETTLING_POLL).await;
        *object = cluster.reread(object).await?;
    }
    Ok(())
}

/// Reports why nothing is changed. It is no failure if everything is as the person wants it.
fn refused(refusal: ChangeRefusal) -> Result<u8, Error> {
    match refusal {
        ChangeRefusal::Already(text) => {
            terminal::write(&format!("{text}\n"));
            Ok(0)
        }
        ChangeRefusal::NotNow(text) => {
            eprintln!("{text}");
            Ok(REFUSED)
        }
        ChangeRefusal::Unknown(text) => Err(Error::mistake(text)),
    }
}

/// Describes the change and what follows. `way` says where the rest of a long list is.
pub fn announcement(object: &Group0Upgrade, change: &Change, way: &str, width: usize) -> String {
    let mut summary = change.summary.clone();
    if let Some(first) = summary.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    let place = format!("{}/{}", object.namespace().unwrap_or_default(), object.name_any());
    let mut text = wrapped(&format!("{summary} ({place})"), "", "", width);
    if !change.shown.is_empty() {
        text += "\nThe plan:\n";
        text += &terminal::plan(&folded(object, &change.shown, way), "  ", width);
        text += "\nWhat follows:\n";
    }
    text.extend(change.follows.iter().map(|line| wrapped(line, "  - ", "    ", width)));
    text
}

/// Asks for confirmation if the change needs it. Returns why the change is not confirmed, or `None`
/// if it is. Prompts only if standard input is a terminal.
pub(super) fn objection(
    object: &Group0Upgrade,
    change: &Change,
    consent: &Consent,
) -> Option<String> {
    if !change.asks {
        return None;
    }
    consent.require("upgrade", &object.name_any()).err()
}

/// Writes the change, provided that the object still has the `resourceVersion` that the person saw.
/// On a conflict, computes the change again and retries. Stops if the new change differs from the
/// confirmed one, for example because the hash of the recovery plan has changed.
async fn write(
    cluster: &Cluster,
    mut object: Group0Upgrade,
    request: &Request,
    shown: Change,
) -> Result<u8, Error> {
    let mut change = shown.clone();
    for _ in 0..ATTEMPTS {
        let Some((first, rest)) = change.patches.split_first() else { return Ok(0) };
        match patch(cluster, &object, object.resource_version(), first).await {
            Ok(_) => {
                for more in rest {
                    follow_up(cluster, &object, more).await?;
                }
                terminal::write("Done.\n");
                return Ok(0);
            }
            Err(kube::Error::Api(status)) if status.code == 409 => {}
            Err(error) => return Err(cluster.failure(&error)),
        }
        object = cluster.reread(&object).await?;
        settle(cluster, &mut object, request).await?;
        change = match decide(&object, request, Timestamp::now()) {
            Ok(change) if change.subject == shown.subject => change,
            Ok(change) => {
                let new = announcement(&object, &change, SEE_STORED, text_width());
                terminal::write(&format!(
                    "\nThe upgrade has changed meanwhile. Now it is:\n\n{new}"
                ));
                eprintln!("nothing was changed: review the above, then repeat the command");
                return Ok(REFUSED);
            }
            Err(refusal) => {
                eprintln!("the upgrade has changed meanwhile, and nothing was written:");
                return refused(refusal);
            }
        };
    }
    Err(Error::failure(format!(
        "nothing was written, because {} changed during each of {ATTEMPTS} attempts: repeat the \
         command",
        object.name_any()
    )))
}

/// Writes a follow-up patch of a change that consists of several patches. Only the first patch
/// checks the object's `resourceVersion`, because the later patches merely complete the change.
async fn follow_up(cluster: &Cluster, object: &Group0Upgrade, spec: &Value) -> Result<(), Error> {
    let mut failure = None;
    for _ in 0..3 {
        match patch(cluster, object, None, spec).await {
            Ok(_) => return Ok(()),
            Err(error) => failure = Some(cluster.failure(&error)),
        }
    }
    let why = failure.map_or_else(String::new, |error| error.to_string());
    Err(Error::failure(format!(
        "only a part of the change was written: {why}. To complete the change, apply this patch to \
         the spec of the upgrade: {spec}"
    )))
}

pub(super) async fn patch(
    cluster: &Cluster,
    object: &Group0Upgrade,
    version: Option<String>,
    spec: &Value,
) -> Result<Group0Upgrade, kube::Error> {
    let mut patch = json!({"spec": spec});
    if let Some(version) = version {
        patch["metadata"] = json!({"resourceVersion": version});
    }
    if let Some((key, text)) = Group0Upgrade::approval_in(spec)
        && let Some(user) = cluster.user().await
    {
        patch["metadata"]["annotations"] = json!({key: text + &user});
    }
    let parameters = PatchParams { field_manager: Some(PERSON.into()), ..PatchParams::default() };
    cluster.upgrades().patch(&object.name_any(), &parameters, &Patch::Merge(patch)).await
}
