//! The facts about clusters, and their file for `--save` and `--from`. Every later release must read
//! such a file, which `examples/dead-node.json` checks.

use super::{files::unreadable, pods::Found};
use crate::{
    client::scylla::stillness::Stillness,
    error::Error,
    scylla::{
        cluster::view::View,
        facts::{
            cluster::{Activity, ClusterFacts, TabletKeyspace},
            details::Details,
            placement::{Placement, keyspace_of},
        },
        instance::command_settings::Shell,
        recovery::refusal::RecoveryReason,
    },
    servers::journal::copies::Copies,
};
use flate2::read::MultiGzDecoder;
use group0_api::file;
use group0_types::text::decode;
use k8s_openapi::jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use std::{borrow::Cow, collections::BTreeMap, fs, io, path::Path};
use uuid::Uuid;

/// Grows when an earlier release would misread the file.
const FORMAT: u32 = 1;

/// A cluster with 1,000 nodes needs about half of this.
const FILE_BYTES_MAX: u64 = 512 << 20;

/// Plans add to the time of the facts, and subtract from it. That cannot overflow within these years.
const YEARS: std::ops::Range<i16> = 1970..9000;

/// Everything that was read of one cluster.
pub(crate) struct ClusterReading {
    /// The ways to its nodes. The nodes themselves are in `cluster_facts`.
    pub found: Found,
    pub cluster_facts: ClusterFacts,
    pub details: BTreeMap<Uuid, Details>,
    /// The places of its data, or why they are not known.
    pub placement: Result<Placement, String>,
    /// Empty for saved facts.
    pub stillness: BTreeMap<Uuid, Stillness>,
}

impl ClusterReading {
    pub(super) fn new(found: Found, cluster_facts: ClusterFacts) -> Self {
        Self {
            found,
            cluster_facts,
            details: BTreeMap::new(),
            placement: Err("they were not read".into()),
            stillness: BTreeMap::new(),
        }
    }

    /// Returns the machines that keep the record of its runs.
    pub fn copies(&self) -> Copies {
        Copies::of(
            self.cluster_facts.nodes.iter().filter_map(|it| {
                Some((it.answer.as_ref().ok()?, self.found.routes.get(&it.name)?))
            }),
        )
    }

    /// Returns its view with the replicas, if a node has answered.
    pub fn view(&self) -> Option<View<'_>> {
        let placement = self.placement.as_ref().map_err(String::as_str);
        Some(View::of(&self.cluster_facts)?.with_placement(placement))
    }

    /// Returns the words after "the cluster". The shipped scylla.yaml gives a cluster no name.
    pub(crate) fn title(&self) -> String {
        let node = self.cluster_facts.nodes.first().map_or("?", |it| &it.name);
        self.name()
            .filter(|it| !it.is_empty())
            .map_or_else(|| format!("of {node}, which has no name"), Into::into)
    }

    /// Returns its name, if a node has answered.
    pub fn name(&self) -> Option<&str> {
        self.cluster_facts.nodes.iter().find_map(|node| Some(&*node.answer.as_ref().ok()?.cluster))
    }
}

#[derive(Serialize, Deserialize)]
struct File<Clusters> {
    group0_facts: u32,
    clusters: Clusters,
}

#[derive(Serialize, Deserialize)]
struct Saved<'a> {
    #[serde(rename = "survey")]
    cluster_facts: Cow<'a, ClusterFacts>,
    details: Cow<'a, BTreeMap<Uuid, Details>>,
    placement: Cow<'a, Result<Placement, String>>,
    obstacles: Vec<RecoveryReason>,
    /// The namespace and the container of the nodes, if they run in pods.
    pods: Option<(String, String)>,
    config_maps: BTreeMap<String, String>,
}

/// Fails at once if no file can be written at this path.
pub(super) fn check_place(path: &Path) -> Result<(), Error> {
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if path.is_dir() || !folder.is_dir() {
        return Err(unreadable(path, "cannot be written; give a file in a folder that exists"));
    }
    Ok(())
}

pub(super) fn write(path: &Path, clusters: &[ClusterReading]) -> Result<(), Error> {
    let saved = clusters.iter().map(
        |ClusterReading { found, cluster_facts, details, placement, .. }| Saved {
            cluster_facts: Cow::Borrowed(cluster_facts),
            details: Cow::Borrowed(details),
            placement: Cow::Borrowed(placement),
            obstacles: found.obstacles.clone(),
            pods: match &found.shell {
                Shell::Machine => None,
                Shell::Pod { namespace, container, .. } => {
                    Some((namespace.clone(), container.clone()))
                }
            },
            config_maps: found.config_maps.clone(),
        },
    );
    let file = File { group0_facts: FORMAT, clusters: saved.collect::<Vec<_>>() };
    let written = serde_json::to_string(&file).map_err(io::Error::from);
    let written = written.and_then(|text| fs::write(path, text + "\n"));
    written.map_err(|error| unreadable(path, &format!("cannot be written: {error}")))
}

/// Reads a file, which may be compressed with gzip.
pub(super) fn read(path: &Path) -> Result<Vec<ClusterReading>, Error> {
    let bytes = file::read(path, FILE_BYTES_MAX).and_then(|bytes| {
        if bytes.starts_with(&[0x1F, 0x8B]) {
            file::read_all(MultiGzDecoder::new(&*bytes), FILE_BYTES_MAX)
        } else {
            Ok(bytes)
        }
    });
    let bytes = bytes.map_err(|error| unreadable(path, &format!("cannot be read: {error}")))?;
    let wrong = |why: &dyn std::fmt::Display| {
        let why = crate::text::shortened(&crate::text::printable(&why.to_string()), 200);
        unreadable(
            path,
            &format!("is not a complete file from --save ({why}); save the facts again"),
        )
    };
    let (text, _) = decode(&bytes).map_err(|why| wrong(&why))?;
    let head: File<serde::de::IgnoredAny> = serde_json::from_str(&text).map_err(|it| wrong(&it))?;
    if head.group0_facts > FORMAT {
        return Err(unreadable(path, "was saved by a later release; use that release to read it"));
    }
    let file: File<Vec<Saved<'_>>> = serde_json::from_str(&text).map_err(|it| wrong(&it))?;
    // The names become parts of commands that a person may run.
    let is_name =
        |name: &String| name.chars().all(|it| it.is_ascii_alphanumeric() || "._-:[]".contains(it));
    let names = file.clusters.iter().flat_map(|it| &it.cluster_facts.nodes).map(|node| &node.name);
    if file.clusters.is_empty() || !names.into_iter().all(is_name) {
        return Err(wrong(&"it has no cluster, or a node with an impossible name"));
    }
    if file
        .clusters
        .iter()
        .any(|it| !YEARS.contains(&TimeZone::UTC.to_datetime(it.cluster_facts.at).year()))
    {
        return Err(wrong(&"it was saved at an impossible time"));
    }
    Ok(file.clusters.into_iter().map(Saved::into_cluster).collect())
}

impl Saved<'_> {
    fn into_cluster(self) -> ClusterReading {
        let shell = self.pods.map_or(Shell::Machine, |(namespace, container)| Shell::Pod {
            namespace,
            container,
            options: String::new(),
        });
        let (obstacles, config_maps) = (self.obstacles, self.config_maps);
        let (mut cluster_facts, placement) =
            (self.cluster_facts.into_owned(), self.placement.into_owned());
        let details = self.details.into_owned();

        if let (Some(activity), Ok(placement)) = (&mut cluster_facts.activity, &placement)
            && activity.tablet_keyspaces.is_empty()
        {
            complete(activity, placement);
        }

        ClusterReading {
            found: Found { obstacles, shell, config_maps, ..Found::of_machines(Vec::new()) },
            cluster_facts,
            details,
            placement,
            stillness: BTreeMap::new(),
        }
    }
}

/// Releases before 0.5 have saved these facts only with the replicas.
fn complete(activity: &mut Activity, placement: &Placement) {
    for name in &placement.with_tablets {
        let has_views = placement.views.iter().any(|view| keyspace_of(view) == name);
        let keyspace = TabletKeyspace { has_views, ..TabletKeyspace::default() };
        activity.tablet_keyspaces.insert(name.clone(), keyspace);
    }

    activity.keyspaces.extend(placement.keyspaces.clone());
    activity.arbiters.extend(placement.tokens.keys().filter(|host| !placement.stores(**host)));
}
