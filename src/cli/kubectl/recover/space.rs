//! Checks the disks of the survivors with the user's rights. The operator may run no command in a pod.

use crate::{
    cli::{
        check::args::Lost,
        connection::source::Purpose,
        kubectl::{change::is_declared, check::source, place::Cluster},
        recover::{
            situation,
            space::{of_removals, unchecked},
        },
    },
    model::{crd::Group0Upgrade, outline::Section},
};

/// Returns sentences for the plan, or a refusal. As on machines, unread disks refuse nothing.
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
        situation.wishes.replaces_minority = true;
        situation.wishes.release = spec.to_release.as_ref().and_then(|text| text.parse().ok());

        match situation.plan() {
            Ok(plan) => return of_removals(&source, database, &plan, accepts_little_space).await,
            Err(objections) => {
                why = objections.into_iter().next().map_or(why, |first| first.message);
            }
        }
    }

    Ok(unchecked(&why))
}
