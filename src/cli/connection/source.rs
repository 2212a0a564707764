//! Reads the clusters that a command is about: from some addresses, from a Kubernetes namespace, or
//! from a file.

use super::{
    args::{CheckArguments, GAP, Host},
    commands,
    default_cqlshrc::DefaultCqlshrc,
    find::{self, AT_ONCE},
    pods::{Found, Namespace},
    saved,
    settings::Settings,
    ssh::{self, Warnings},
    unloaded,
};
use crate::{
    client::{
        scylla::{
            ask::Access,
            reading::Wanted,
            sample::{Depth, Sampler},
            sessions::Sessions,
        },
        ssh::Ssh,
        wire,
    },
    crd::EvictionSpec,
    error::Error,
    kubernetes::{api::kubeconfig::Choice, observe::next_pod::NextPod},
    plan::finding::RefusalCode,
    scylla::{
        facts::{
            answer::{Node, ReadFailure},
            cluster::{Downtime, UnusableFile},
            details::{Details, questions},
            fact::Fact,
            node::Table,
            options::FileOptions,
            rehearsal,
        },
        findings::{self, STUCK_AFTER},
        instance::{Configuration, Service, Webhook},
        procedure::commands::Commands,
        recovery::refusal::RecoveryReason,
    },
    servers::host::{self, hooks::Hooks, inspections},
};
use futures::{StreamExt as _, future::join_all, stream};
use k8s_openapi::jiff::SignedDuration;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    time::Duration,
};
use uuid::Uuid;

pub(crate) use super::saved::ClusterReading;
pub(crate) use crate::client::scylla::reading::Purpose;

/// Where the nodes are.
enum Place {
    Hosts(Vec<Host>),
    Namespace(Box<Namespace>),
    File(PathBuf),
}

/// The way to the clusters of a command.
pub(crate) struct Source {
    pub settings: Settings,
    /// The user's cqlshrc, unless options have given credentials. It is tried only if the nodes
    /// refuse a plain connection.
    fallback: Option<Result<DefaultCqlshrc, Error>>,
    pub ssh: Option<Ssh>,
    /// Set by a command that reads often.
    pub sessions: Option<Sessions>,
    /// The hosts that the journal of a `Group0Upgrade` knows to be of the cluster.
    pub own_hosts: BTreeSet<Uuid>,
    /// The needs of the clients, as the `Group0Upgrade` states them.
    pub client_needs: Option<EvictionSpec>,
    /// See [`Sampler::lost`].
    pub lost: BTreeSet<Uuid>,
    pub warnings: Warnings,
    /// Decides which advice `health` gives, and so what it must read.
    pub stuck_after: SignedDuration,
    /// Whether each reading on machines has their files. A roll inspects them itself.
    pub reads_files: bool,
    /// Whether a reading for `health` lists the snapshots.
    pub lists_snapshots: bool,
    place: Place,
    gap: Duration,
    save: Option<PathBuf>,
    /// Printed commands repeat these options for the credentials and the ports. The plugin has none.
    own_options: Option<String>,
}

impl Source {
    /// Reads the files and the Secret that the options name.
    pub async fn of(arguments: &CheckArguments) -> Result<Self, Error> {
        if arguments.verbose {
            wire::log_to_stderr();
        }
        let mut settings = Settings::new(arguments, arguments.cqlshrc.as_deref())?;
        let place = match (&arguments.from, &arguments.namespace) {
            (Some(path), _) => Place::File(path.clone()),
            (_, None) => Place::Hosts(arguments.hosts.clone()),
            (_, Some(name)) => {
                let choice = Choice {
                    kubeconfig: arguments.kubeconfig.clone(),
                    context: arguments.context.clone(),
                    user: arguments.as_user.clone(),
                    groups: arguments.as_groups.clone(),
                };
                let namespace = Namespace::chosen(&choice, name).await?;
                if let Some(secret) = &arguments.credentials_secret {
                    let login = namespace.login(secret).await?;
                    (settings.user, settings.access.login) =
                        (Some(login.user.clone()), Some(login));
                }
                Place::Namespace(Box::new(namespace))
            }
        };
        let fallback =
            if matches!(place, Place::Hosts(_)) { DefaultCqlshrc::find(arguments) } else { None };
        let (ssh, warnings) = (ssh::connections(arguments)?, Warnings::default());
        Self {
            settings,
            fallback,
            place,
            ssh,
            warnings,
            gap: arguments.gap,
            reads_files: true,
            client_needs: None,
            lists_snapshots: false,
            stuck_after: STUCK_AFTER,
            sessions: None,
            own_hosts: BTreeSet::new(),
            lost: BTreeSet::new(),
            save: None,
            own_options: Some(commands::options(arguments)),
        }
        .saving(arguments.save.as_deref())
    }

    pub fn of_namespace(namespace: Namespace, access: Access) -> Self {
        Self::plain(Place::Namespace(Box::new(namespace)), access)
    }

    pub fn of_file(path: &Path, access: Access) -> Self {
        Self::plain(Place::File(path.to_owned()), access)
    }

    fn plain(place: Place, access: Access) -> Self {
        Self {
            settings: Settings::of(access),
            fallback: None,
            place,
            ssh: None,
            warnings: Warnings::default(),
            gap: GAP,
            reads_files: false,
            client_needs: None,
            lists_snapshots: false,
            stuck_after: STUCK_AFTER,
            sessions: None,
            own_hosts: BTreeSet::new(),
            lost: BTreeSet::new(),
            save: None,
            own_options: None,
        }
    }

    /// Makes each reading write its facts to this file.
    pub fn saving(self, path: Option<&Path>) -> Result<Self, Error> {
        path.map(saved::check_place).transpose()?;
        Ok(Self { save: path.map(Path::to_owned), ..self })
    }

    /// Asks these addresses from now on.
    pub fn ask_at(&mut self, hosts: Vec<Host>) {
        self.place = Place::Hosts(hosts);
    }

    pub const fn is_on_machines(&self) -> bool {
        matches!(self.place, Place::Hosts(_))
    }

    /// Whether the eviction webhook guards the pods.
    pub async fn webhook(&self) -> Webhook {
        match &self.place {
            Place::Namespace(namespace) => namespace.webhook().await,
            Place::Hosts(_) | Place::File(_) => {
                Webhook::Unknown("saved facts do not show it".into())
            }
        }
    }

    /// Asks Kubernetes whether it would bring these pods back.
    pub async fn next_pods(&self, names: &[String], is_drain: bool) -> Vec<NextPod> {
        let Place::Namespace(namespace) = &self.place else { return Vec::new() };
        stream::iter(names)
            .map(|name| namespace.next_pod(name, is_drain))
            .buffered(AT_ONCE)
            .collect()
            .await
    }

    /// Whether another reading can have another result.
    pub const fn is_live(&self) -> bool {
        !matches!(self.place, Place::File(_))
    }

    /// Returns the writer of commands for the nodes of this cluster.
    pub fn commands(&self, cluster: &ClusterReading) -> Commands {
        commands::of(&self.settings, self.own_options.clone(), cluster)
    }

    pub async fn read(&mut self, purpose: Purpose) -> Result<Vec<ClusterReading>, Error> {
        let mut clusters = self.read_once(purpose).await?;
        if let Some(settings) = Box::pin(self.fallback_after(&clusters)).await? {
            self.settings = settings;
            clusters = self.read_once(purpose).await?;
        }
        for ClusterReading { found, cluster_facts, .. } in &clusters {
            // The report on a node that cannot be read has its failure of ssh already.
            let partly =
                cluster_facts.nodes.iter().filter(|it| it.answer.is_ok() && it.api.mode.is_none());
            for line in self.warnings.unseen(partly.filter_map(|it| found.routes.get(&it.name))) {
                eprintln!("{line}");
            }
        }
        self.write(&clusters)?;
        Ok(clusters)
    }

    /// Returns the settings of the user's cqlshrc, if they could help after this reading.
    async fn fallback_after(
        &mut self,
        clusters: &[ClusterReading],
    ) -> Result<Option<Settings>, Error> {
        let nodes = || clusters.iter().flat_map(|cluster| &cluster.cluster_facts.nodes);
        let Place::Hosts(hosts) = &self.place else { return Ok(None) };
        if nodes().any(|node| node.answer.is_ok()) {
            return Ok(None);
        }
        let Some(file) = self.fallback.take().transpose()? else { return Ok(None) };

        let access = &self.settings.access;
        let is_refused = nodes().any(|node| !matches!(node.answer, Err(ReadFailure::Other(_))));
        if !is_refused && file.usual_port == access.cql_port {
            return Ok(None);
        }

        file.settings_for(hosts, self.ssh.as_ref(), access.limit).await
    }

    /// Adds the space on the machines, or in the pods, as far as a command can run there.
    pub async fn add_volumes(
        &self,
        ClusterReading { found, cluster_facts, .. }: &mut ClusterReading,
    ) {
        let read = async |node: &Node| {
            Some((
                node.answer.as_ref().ok()?.host_id,
                self.settings
                    .access
                    .volume(found.routes.get(&node.name)?, &found.container)
                    .await?,
            ))
        };
        // Each reading takes a process.
        let all: Vec<_> = stream::iter(&cluster_facts.nodes).map(read).buffered(16).collect().await;
        cluster_facts.volumes.extend(all.into_iter().flatten());
    }

    /// Adds the `scylla.yaml` of each node that answers, as far as ssh reads it without sudo. Returns
    /// the long absences that systemd remembers.
    async fn add_files(
        &self,
        ClusterReading { found, cluster_facts, .. }: &mut ClusterReading,
    ) -> BTreeMap<Uuid, Downtime> {
        let mut downtimes = BTreeMap::new();
        let hooks = Hooks { only_reads: true, ..Hooks::default() };
        let answering = cluster_facts.nodes.iter().filter(|node| node.answer.is_ok());
        let routes = answering.clone().filter_map(|node| found.routes.get_key_value(&node.name));

        for (name, seen) in inspections::read(&self.settings.access, &hooks, routes).await {
            let host = answering.clone().find(|node| node.name == *name).and_then(|it| it.host_id);
            downtimes.extend(host.zip(seen.downtime.map(|(from, until)| Downtime { from, until })));

            // Under another unit, or in a container, the server may have another file.
            let running = host.and_then(|host| cluster_facts.vitals.get(&host)?.options.as_ref());
            let is_own = |file: &&Configuration| {
                matches!(seen.service, Some(Service::Runs(_)))
                    || running
                        .is_some_and(|options| options.has_address_of(&FileOptions::of(&file.keys)))
            };

            let unusable = match seen.file().filter(is_own) {
                Some(Configuration { place, invalid_line: Some(line), .. }) => {
                    UnusableFile::InvalidYaml { path: place.clone(), line: *line }
                }
                Some(file) => {
                    cluster_facts
                        .files
                        .extend(FileOptions::of_file(file).map(|it| (name.clone(), it)));
                    continue;
                }
                None => UnusableFile::Unread(match seen.unread() {
                    Some(error) => error.clone(),
                    None => "systemd does not show which file the server uses".into(),
                }),
            };
            cluster_facts.unusable_files.insert(name.clone(), unusable);
        }

        downtimes.retain(|_, it| it.length() >= Downtime::MIN && it.is_recent(cluster_facts.at));
        downtimes
    }

    async fn add_unloaded(&self, cluster: &mut ClusterReading) {
        if !unloaded::is_possible(cluster) {
            return;
        }

        let journals = match &self.place {
            Place::Namespace(namespace) => namespace.upgrades().await,
            Place::Hosts(_) | Place::File(_) => {
                Ok(Vec::from_iter(cluster.copies().last_recovery().await.map(Into::into)))
            }
        };
        cluster.cluster_facts.unloaded = match journals {
            Ok(journals) => {
                Fact::Known(unloaded::find(&self.settings.access, cluster, &journals).await)
            }
            Err(why) => Fact::Unread { why },
        };
    }

    /// Saves the facts, if a file was named.
    pub fn write(&self, clusters: &[ClusterReading]) -> Result<(), Error> {
        self.save.as_deref().map_or(Ok(()), |path| saved::write(path, clusters))
    }

    async fn read_once(&self, purpose: Purpose) -> Result<Vec<ClusterReading>, Error> {
        let depth = match (&self.place, purpose) {
            (Place::Hosts(_), Purpose::Health) if self.save.is_none() => Depth::Views,
            (Place::Hosts(_), Purpose::StopCheck | Purpose::Return) if self.save.is_none() => {
                Depth::Down
            }
            _ => Depth::AllViews,
        };
        let mut sampler = Sampler::new(&self.settings.access, depth);
        sampler.own_hosts.clone_from(&self.own_hosts);
        sampler.lost.clone_from(&self.lost);
        sampler.sessions.clone_from(&self.sessions);
        let all = match &self.place {
            Place::File(path) => return saved::read(path),
            Place::Hosts(hosts) => {
                vec![Found::of_machines(find::locate(&sampler, hosts, self.ssh.as_ref()).await)]
            }
            Place::Namespace(namespace) => namespace.sample(&sampler).await?,
        };
        let mut clusters = Vec::new();
        for mut found in all {
            let mut cluster_facts = sampler.cluster_facts(std::mem::take(&mut found.nodes));
            cluster_facts.pods = std::mem::take(&mut found.pods);
            cluster_facts.diagnostics = std::mem::take(&mut found.diagnostics);
            let stillness = sampler.stillness();
            let wanted = Wanted {
                // A file must serve every command, and the pre-stop check reads most.
                purpose: if self.save.is_some() { Purpose::StopCheck } else { purpose },
                gap: self.gap,
                stuck_after: self.stuck_after,
                known: None,
            };
            let placement =
                Box::pin(sampler.complete(&mut cluster_facts, &found.routes, wanted)).await;
            let has_silent_node = cluster_facts.nodes.iter().any(|it| it.answer.is_err());
            let mut cluster =
                ClusterReading { stillness, ..ClusterReading::new(found, cluster_facts) };
            cluster.placement = placement.unwrap_or(cluster.placement);
            if purpose == Purpose::Health || (purpose == Purpose::Check && has_silent_node) {
                cluster.cluster_facts.runs = Box::pin(cluster.copies().open_runs()).await;
            }
            // A node walks through its folders for this list, so a watch seldom repeats it.
            if purpose == Purpose::Health && self.lists_snapshots {
                Box::pin(add_snapshots(sampler.access, &mut cluster)).await;
                Box::pin(self.add_unloaded(&mut cluster)).await;
            }
            if purpose == Purpose::Recovery || self.save.is_some() {
                add_details(sampler.access, &mut cluster).await;
            }
            if self.is_on_machines() && self.reads_files {
                Box::pin(add_diagnostics(sampler.access, &mut cluster)).await;

                let downtimes = Box::pin(self.add_files(&mut cluster)).await;
                if purpose == Purpose::Health && !downtimes.is_empty() {
                    Box::pin(add_downtimes(&sampler, &mut cluster, downtimes)).await;
                }
            }
            clusters.push(cluster);
        }
        Ok(clusters)
    }
}

/// Adds the diagnostics of the servers whose nodes do not serve, as far as ssh reaches them.
async fn add_diagnostics(
    access: &Access,
    ClusterReading { found, cluster_facts, .. }: &mut ClusterReading,
) {
    let hooks = &Hooks::default();
    let read = async |node: String| {
        let host = host::Host { access, hooks, route: found.routes.get(&node)? };
        Some((node, host.diagnose().await?))
    };

    let all = join_all(findings::diagnostics::wanted(cluster_facts).into_iter().map(read)).await;
    cluster_facts.diagnostics.extend(all.into_iter().flatten());
}

/// The operations are read again, because only now they include the grace periods of the tables.
async fn add_downtimes(
    sampler: &Sampler<'_>,
    ClusterReading { found, cluster_facts, .. }: &mut ClusterReading,
    downtimes: BTreeMap<Uuid, Downtime>,
) {
    let furthest = cluster_facts.furthest().map(|(host, _)| host);
    if let Some(vitals) = furthest.and_then(|host| cluster_facts.vitals.get_mut(&host)) {
        vitals.downtimes = downtimes;
        sampler.add_activity(cluster_facts, &found.routes).await;
    }
}

/// Adds the snapshots of each ScyllaDB node that lists them in time.
async fn add_snapshots(
    access: &Access,
    ClusterReading { found, cluster_facts, .. }: &mut ClusterReading,
) {
    let read = async |node: &Node| {
        let facts = node.answer.as_ref().ok().filter(|facts| !facts.is_group0_node())?;
        let snapshots = access.snapshots(found.routes.get(&node.name)?).await.ok()?;
        (!snapshots.is_empty()).then_some((facts.host_id, snapshots))
    };

    let all: Vec<_> =
        stream::iter(&cluster_facts.nodes).map(read).buffered(AT_ONCE).collect().await;
    cluster_facts.snapshots.extend(all.into_iter().flatten());
}

/// Reads what only a recovery needs from the nodes that have answered. With a login, also tests
/// whether the role could run the statements of a plan.
async fn add_details(access: &Access, cluster: &mut ClusterReading) {
    let ClusterReading { found, cluster_facts, details, .. } = cluster;
    let read = async |node: &Node| {
        let route = found.routes.get(&node.name).filter(|_| node.answer.is_ok())?;
        let read = async {
            let mut session = access.open(route).await?;
            let details = Details::read(&session.answers(&questions()).await?);
            let mut denied = None;
            if access.login.is_some() {
                denied = session.answers(&[rehearsal::PERMISSION]).await.err();
            }
            let denied = denied.filter(|why| matches!(why, ReadFailure::NoWriteRights { .. }));
            Ok::<_, ReadFailure>((details.map_err(ReadFailure::Refused)?, denied))
        };
        Some(read.await)
    };
    let answers: Vec<_> =
        stream::iter(&cluster_facts.nodes).map(read).buffered(AT_ONCE).collect().await;
    let mut denial = None;
    for (node, answer) in cluster_facts.nodes.iter_mut().zip(answers) {
        match (answer, &mut node.answer) {
            (Some(Ok((read, denied))), Ok(facts)) => {
                details.insert(facts.host_id, read);
                denial = denial.or(denied);
            }
            (Some(Err(why)), Ok(facts)) => {
                drop(facts.unread.insert(Table::Keyspaces, why.to_string()));
            }
            _ => {}
        }
    }
    found.obstacles.extend(denial.map(|why| {
        let message =
            format!("The plan could not be carried out: {why}. Give such a role with --user.");
        RecoveryReason::new(RefusalCode::MissingRights, vec![], message)
    }));
}
