//! Refuses pods whose next image does not fit the recovery.

use crate::{
    observation::NodeName,
    plan::finding::RefusalCode,
    scylla::{
        cluster::way, input::PlanInput, recovery::version_upgrade, release::Release, upgrade,
    },
    stored::request::Target,
};

/// Whether the replacement pod gets a later patch level. A node in recovery mode starts that without
/// a majority.
pub(super) fn gets_patch(input: &PlanInput<'_>, name: &NodeName) -> bool {
    let instance = input.inventory.instance(name).filter(|instance| instance.image.changes);
    let next = instance.and_then(|instance| instance.image.next_target());
    let running = input.node(name).and_then(|node| node.facts.version.parse::<Release>().ok());

    next.zip(running).is_some_and(|(next, running)| {
        next.series == running.series() && next.patch.is_some() && next.release() > running
    })
}

/// Says why the template of a survivor's pod does not fit. Without a version upgrade, that is a new release.
pub(super) fn of_pod(
    input: &PlanInput<'_>,
    target: Option<Target>,
    name: &NodeName,
) -> Option<(RefusalCode, String)> {
    let instance = input.inventory.instance(name)?;
    let running: Release = input.node(name)?.facts.version.parse().ok()?;
    let next = instance.image.next_target().filter(|_| instance.image.changes);

    let Some(target) = target else {
        let next = next.filter(|next| !next.is(running) && !instance.is_managed)?;
        return Some((RefusalCode::TemplatePending, unasked(input, next, running)));
    };

    // A series in the tag does not say which patch level the pod gets.
    let has_target = |image: Target| image == target || target.is(image.release());
    if instance.is_managed && !target.is(running) {
        let message = "scylla-operator gives a pod no other release while a node is down. Remove \
                       spec.recovery.toRelease: `recovery-plan` then prints the remaining \
                       procedure.";
        return Some((RefusalCode::TemplatePending, message.into()));
    }
    if !next.map_or(target.is(running), has_target) {
        let message = format!(
            "The replacement pod would not run {target}. Commit the image of {target} to its \
             StatefulSet, with the updateStrategy OnDelete, and delete no pod."
        );
        return Some((RefusalCode::TemplatePending, message));
    }
    if target.is(running) {
        return None;
    }

    if let Some(set) = input.set_of(name).filter(|set| !set.on_delete) {
        let message = format!(
            "Kubernetes would give this pod the new release too early. Set the updateStrategy \
             OnDelete, also in Git: kubectl patch -n {} statefulset/{} -p \
             '{{\"spec\":{{\"updateStrategy\":{{\"type\":\"OnDelete\",\"rollingUpdate\":null}}}}}}'",
            super::due::namespace(input),
            set.name
        );
        return Some((RefusalCode::TemplatePending, message));
    }

    None
}

/// Says why the server of this release could not open the files of a survivor's pod.
pub(super) fn of_owner(
    input: &PlanInput<'_>,
    target: Target,
    name: &NodeName,
) -> Option<(RefusalCode, String)> {
    let instance = input.inventory.instance(name)?;
    let running: Release = input.node(name)?.facts.version.parse().ok()?;
    if instance.is_managed || target.is(running) {
        return None;
    }

    let fix = upgrade::other_owner(input.inventory.layout(name)?, running, target.release())?;

    // The fix names the new image, because only that one knows its user.
    let has_image = instance.image.next_target().is_some_and(|next| next.series == target.series);
    let message = if has_image {
        format!("With {target}, {fix}")
    } else {
        format!(
            "With {target}, the server runs as another user, so the pod also needs an init \
             container. This refusal has that patch once the template has the new image."
        )
    };
    Some((RefusalCode::WouldNotStart, message))
}

fn unasked(input: &PlanInput<'_>, next: Target, running: Release) -> String {
    let nodes: Vec<_> = input.inventory.answers().map(|node| &node.facts).collect();
    let undo = format!("commit the image of {running} again");
    let cause = format!(
        "The pod runs {running}, but its template has {next}, which starts only with a majority."
    );

    if way::objection(next, &nodes).is_some() {
        return format!("{cause} Delete no pod, and {undo}.");
    }

    let forward = format!(
        "Delete no pod. To let the survivors rejoin with {next}, run `kubectl group0 recover --to \
         {next}`, or set spec.recovery.toRelease"
    );
    if nodes.iter().all(|facts| version_upgrade::lacks(facts, next)) {
        format!("{cause} {forward}. Or {undo}.")
    } else {
        format!("{cause} {forward}.")
    }
}
