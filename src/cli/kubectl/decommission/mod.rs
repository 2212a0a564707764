//! `kubectl group0 decommission`: lets the node of a pod leave its cluster, and prints the scale-down.
//! It keeps no journal, because the nodes themselves show how far a decommission is.

mod place;
mod standing;

use super::{
    args::{DecommissionArguments, FAILED, REFUSED, Target},
    check,
    place::Cluster,
};
use crate::{
    cli::{
        connection::source::{ClusterReading, Purpose, Source},
        terminal::{self, text_width, wrapped},
    },
    client::route::Route,
    crd::Group0Upgrade,
    error::Error,
    scylla::facts::{node::Facts, states::Mode},
    stored::journal::Failure,
    text::{kubectl, printable},
};
use futures::{
    FutureExt as _,
    future::{Fuse, FusedFuture as _},
};
use k8s_openapi::jiff::Timestamp;
use place::PodPlace;
use standing::Standing;
use std::{pin::pin, time::Duration};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

const READ_EVERY: Duration = Duration::from_secs(2);
/// Without a running request, a node that stays is no longer leaving after this time.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// The operator releases the pod and its PVCs within this time.
const RELEASED_WITHIN: Duration = Duration::from_secs(30);

const MANAGED: &str = "scylla-operator decommissions its nodes itself. Lower the members of the rack in the ScyllaCluster.";
const NO_MEMBER: &str = "Its node is not a member: it is still joining, or it has left already. `kubectl group0 health` says more.";

/// Returns the exit code.
pub(super) async fn run(cluster: &Cluster, arguments: &DecommissionArguments) -> Result<u8, Error> {
    let object = check::object(cluster, &Target { name: arguments.upgrade.clone() }).await?;
    let place = PodPlace::read(cluster, &arguments.pod).await?;
    if place.is_managed {
        return Ok(refuse(&place.pod, &[MANAGED.into()]));
    }

    let mut source = check::source(cluster, object.as_ref()).await?;
    let mut reading = read(&mut source, &place.pod, Purpose::StopCheck).await?;
    source.add_volumes(&mut reading).await;
    let route = reading.found.routes[&place.pod].clone();
    let Occupant { host, is_done } =
        Occupant::of(&source, &route, object.as_ref(), &place.pod).await?;

    match Standing::of(&reading, host) {
        Standing::Left if is_done => {}
        Standing::Left => return Ok(refuse(&place.pod, &[NO_MEMBER.into()])),
        Standing::Leaving(_) if arguments.dry_run => {
            say(&format!(
                "{} is leaving already. Without --dry-run, this command follows it.",
                place.pod
            ));
            return Ok(0);
        }
        Standing::Leaving(_) => {
            let no_request = Fuse::<std::future::Pending<_>>::terminated();
            if !follow(&mut source, &place.pod, host, no_request).await? {
                return Ok(FAILED);
            }
        }
        Standing::Member | Standing::Unknown => {
            if let Some(code) = ask(arguments, &place, &reading, host, object.as_ref()) {
                return Ok(code);
            }

            let mut answers = reading.cluster_facts.nodes.iter().flat_map(|node| &node.answer);
            let is_group0_node = answers.any(Facts::is_group0_node);
            let access = source.settings.access.clone();
            let request = access.decommission(&route, host, is_group0_node).fuse();
            if !Box::pin(follow(&mut source, &place.pod, host, request)).await? {
                return Ok(FAILED);
            }
        }
    }

    if let Some(object) = object.filter(|_| !arguments.dry_run) {
        await_release(cluster, object, &place.pod).await?;
    }
    say(&format!("The node of {} has left the cluster.", place.pod));
    let next = match standing::last_member_behind(&place, &reading) {
        Some(member) => place.renewal(&cluster.namespace, member),
        None => place.scale_down(&cluster.namespace),
    };
    terminal::write(&kubectl::completed(&next));
    Ok(0)
}

/// Returns the cluster that has this pod.
async fn read(source: &mut Source, pod: &str, purpose: Purpose) -> Result<ClusterReading, Error> {
    let clusters = source.read(purpose).await?;
    let own = clusters.into_iter().find(|cluster| cluster.found.routes.contains_key(pod));

    own.ok_or_else(|| {
        Error::mistake(format!(
            "{pod} belongs to no cluster. `kubectl group0 health` lists the nodes"
        ))
    })
}

/// The host in a pod.
struct Occupant {
    host: Uuid,
    /// Whether it has ended its membership. The other nodes also lack a host that has not joined yet.
    is_done: bool,
}

impl Occupant {
    /// A node that has left may not start again, so the status is asked, too.
    async fn of(
        source: &Source,
        route: &Route,
        object: Option<&Group0Upgrade>,
        pod: &str,
    ) -> Result<Self, Error> {
        let statuses = object.iter().flat_map(|object| &object.status);
        let mut known =
            statuses.flat_map(|status| status.members.iter().chain(&status.former_members));
        let last = known.find(|member| member.pod_name.as_deref() == Some(pod));
        let last = last.and_then(|member| member.host_id.parse().ok());

        match (source.settings.access.host_behind(route).await, last) {
            (Ok((host, mode)), _) => {
                Ok(Self { host, is_done: mode == Mode::Leaving || last == Some(host) })
            }
            (Err(_), Some(host)) => Ok(Self { host, is_done: true }),
            (Err(failure), None) => Err(Error::failure(format!(
                "the node of {pod} does not answer ({}). Only a running node can leave. `kubectl \
                 group0 health` says more",
                failure.reason()
            ))),
        }
    }
}

fn bullet(text: impl AsRef<str>) -> String {
    wrapped(&kubectl::completed(text.as_ref()), "  - ", "    ", text_width())
}

fn refuse(pod: &str, reasons: &[String]) -> u8 {
    eprint!("Do not decommission {pod} now:\n{}", reasons.iter().map(bullet).collect::<String>());
    REFUSED
}

/// Checks, shows the effect, and asks. Returns the exit code unless the node may leave now.
fn ask(
    arguments: &DecommissionArguments,
    place: &PodPlace,
    reading: &ClusterReading,
    host: Uuid,
    object: Option<&Group0Upgrade>,
) -> Option<u8> {
    let pod = &place.pod;
    let effects = match standing::may_leave(place, reading, host, object) {
        Ok(effects) => effects,
        Err(reasons) => return Some(refuse(pod, &reasons)),
    };

    terminal::write(&format!("Decommission {pod} (host {host})\n"));
    terminal::write(&effects.iter().map(bullet).collect::<String>());
    if arguments.dry_run {
        terminal::write("Nothing was changed, because of --dry-run.\n");
        return Some(0);
    }

    let why = arguments.consent.require("pod", pod).err()?;
    eprintln!("{why}; nothing was changed");
    Some(REFUSED)
}

/// Shows the progress until the other nodes no longer have the host. Returns whether it has left.
async fn follow(
    source: &mut Source,
    pod: &str,
    host: Uuid,
    request: Fuse<impl Future<Output = Result<(), Failure>>>,
) -> Result<bool, Error> {
    let mut request = pin!(request);
    let mut said = String::new();
    let mut active_at = Instant::now();
    let mut failure = None;

    loop {
        tokio::select! {
            outcome = &mut request, if !request.is_terminated() => failure = outcome.err(),
            () = sleep(READ_EVERY) => {}
        }
        if !request.is_terminated() {
            active_at = Instant::now();
        }

        let progress = match Standing::of(&read(source, pod, Purpose::Health).await?, host) {
            Standing::Left => return Ok(true),
            Standing::Leaving(progress) => {
                active_at = Instant::now();
                progress
            }
            Standing::Member => format!("{pod} is still a member"),
            Standing::Unknown => "no other node answers".into(),
        };

        // A broken connection does not end the decommission, but a refusal does.
        if matches!(failure, Some(Failure::Refused(_))) || active_at.elapsed() > IDLE_MAX {
            let cause = failure.as_ref().map_or(progress.as_str(), Failure::reason);
            say(&format!(
                "{pod} has not left: {}. Check `kubectl group0 health`, and run this command again.",
                cause.trim_end_matches('.')
            ));
            return Ok(false);
        }

        if progress != said {
            say(&progress);
            said = progress;
        }
    }
}

/// Until then, Kubernetes would refuse the printed commands.
async fn await_release(
    cluster: &Cluster,
    mut object: Group0Upgrade,
    pod: &str,
) -> Result<(), Error> {
    let end = Instant::now() + RELEASED_WITHIN;

    loop {
        let admission = object.status.as_ref().and_then(|status| status.admission.as_ref());
        if admission.is_none_or(|admission| admission.releases_pod(pod)) {
            return Ok(());
        }
        if Instant::now() >= end {
            say(
                "The operator has not noticed yet that the node has left. Until then, Kubernetes refuses the scale-down.",
            );
            return Ok(());
        }

        sleep(READ_EVERY / 4).await;
        object = cluster.reread(&object).await?;
    }
}

fn say(text: &str) {
    let text = printable(&kubectl::completed(text));
    terminal::write(&format!("{}  {text}\n", Timestamp::now().strftime("%T")));
}
