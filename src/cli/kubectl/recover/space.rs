//! Checks the disks of the survivors with the user's rights. The operator may run no command in a pod.
//!
//! The status names the removals and the snapshots only in its text, so this asks the planner for them.

use crate::{
    cli::{
        connection::source::Purpose,
        kubectl::{change::is_declared, check::source, place::Cluster},
        options::recover::Lost,
        recover::{
            situation,
            space::{of_removals, unchecked},
        },
    },
    crd::Group0Upgrade,
    plan::finding::RefusalCode,
    scylla::recovery::refusal::RecoveryReason,
    text::{listed, outline::Section},
};

/// Returns sentences for the plan, or a refusal. As on servers, unread disks refuse nothing.
pub(super) async fn check(
    cluster: &Cluster,
    object: &Group0Upgrade,
    accepts_little_space: bool,
) -> Result<Vec<String>, Section> {
    let read = async {
        let mut source = source(cluster, Some(object)).await?;
        source.read(Purpose::Recovery).await.map(|databases| (source, databases))
    };
    let (source, mut databases) = match Box::pin(read).await {
        Ok(read) => read,
        Err(why) => return Ok(unchecked(&why.to_string())),
    };

    let spec = &object.spec.recovery;
    let declared = spec.declared_dead().filter(|host| is_declared(object, &host.to_string()));
    let lost = Lost(declared.map(|host| host.0).collect());
    let mut why = "no pod answers".to_owned();

    for database in &mut databases {
        // The operator has judged the pods, and knows more about them.
        let mut situation = situation::of(database, Some(&lost));
        situation.obstacles.clear();
        situation.options.replaces_minority = true;
        situation.options.release = spec.to_release.as_ref().and_then(|text| text.parse().ok());

        match situation.plan() {
            Ok(plan) => return of_removals(&source, database, &plan, accepts_little_space).await,
            Err(objections) => {
                why = objections.first().map_or(why, cause);
            }
        }
    }

    Ok(unchecked(&why))
}

/// The operator has a plan, so a node that this one reading has missed needs no advice.
fn cause(refusal: &RecoveryReason) -> String {
    let nodes = listed(&refusal.nodes);

    match refusal.code {
        RefusalCode::SurvivorUnreadable
        | RefusalCode::SurvivorStarting
        | RefusalCode::NoSurvivor => {
            format!("this command has got no full answer from {nodes}")
        }
        _ if nodes.is_empty() => refusal.message.clone(),
        _ => format!("{nodes}: {}", refusal.message),
    }
}

#[test]
fn a_missed_answer_is_named_without_advice() {
    let nodes = vec!["db-0".into()];
    let refusal =
        RecoveryReason::new(RefusalCode::SurvivorUnreadable, nodes, "Do not declare them lost.");

    assert_eq!(cause(&refusal), "this command has got no full answer from db-0");
}
