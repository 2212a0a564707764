//! Checks the disks of the survivors with the user's rights. The operator may run no command in a pod.

use crate::{
    cli::{
        check::{args::Lost, recovery::situation},
        connection::source::Purpose,
        kubectl::{check::source, place::Cluster},
        recover::space::{of_removals, unchecked},
    },
    dialect::scylla::recovery,
    model::crd::Group0Upgrade,
};

/// Returns sentences for the plan, or the lines of a refusal. As on machines, unread disks refuse nothing.
pub(super) async fn check(
    cluster: &Cluster,
    object: &Group0Upgrade,
    accepts_little_space: bool,
) -> Result<Vec<String>, Vec<String>> {
    let read = async {
        let mut source = source(cluster, Some(object)).await?;
        source.read(Purpose::Recovery).await.map(|all| (source, all))
    };
    let (source, mut all) = match Box::pin(read).await {
        Ok(it) => it,
        Err(why) => return Ok(unchecked(&why.to_string())),
    };
    let lost = Lost(object.spec.recovery.declared_dead().map(|it| it.0).collect());
    let mut why = "no pod answers".to_owned();
    for database in &mut all {
        // The operator has judged the pods, and knows more about them.
        let input = recovery::RecoveryInput {
            obstacles: Vec::new(),
            ..situation(database, Some(&lost), false)
        };
        let wanted = object.spec.recovery.to_release.as_ref().and_then(|text| text.parse().ok());
        match recovery::plan_with(&input, recovery::jump::target(&input, wanted), &database.survey)
        {
            Ok(plan) => return of_removals(&source, database, &plan, accepts_little_space).await,
            Err(refusals) => why = refusals.into_iter().next().map_or(why, |it| it.message),
        }
    }
    Ok(unchecked(&why))
}
