//! Builds the observations of the simulator, which lies outside this crate. It is no part of the released API.
//!
//! When the simulator must supply a new fact, add a method here, and keep the field private.

use super::observe::{
    Claim, Configuration, Fence, Home, HostId, Hosting, Image, InEffect, Inspection, Mishap,
    PodName, Seeding, Service, Traces, Traffic,
};
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeMap, net::IpAddr, sync::Arc};

/// Builds a [`Home`], a [`Hosting`] or an [`Inspection`]. Each fact that is not given keeps its default.
#[derive(Default)]
#[must_use]
pub struct Builder<T>(T);

impl<T> Builder<T> {
    /// Adds to a value that was built before.
    pub const fn extending(value: T) -> Self {
        Self(value)
    }

    /// Returns the value.
    pub fn build(self) -> T {
        self.0
    }
}

/// Begins the place of one node.
pub fn home() -> Builder<Home> {
    Builder::default()
}

/// Begins the places of these nodes.
pub fn hosting(homes: impl IntoIterator<Item = (PodName, Home)>) -> Builder<Hosting> {
    Builder(Hosting { homes: homes.into_iter().collect(), ..Hosting::default() })
}

/// Begins the inspection of a node that would start with this `scylla.yaml`.
pub fn inspection(file: Vec<u8>) -> Builder<Inspection> {
    let configuration = Arc::new(Configuration::new("scylla.yaml".into(), file));
    Builder(Inspection { configuration: Some(Ok(configuration)), ..Inspection::default() })
}

/// Returns the inspection of a machine that cannot be reached.
pub fn failed_inspection(error: &str) -> Inspection {
    Inspection {
        fault: Some(error.into()),
        configuration: Some(Err(error.into())),
        ..Inspection::default()
    }
}

/// Returns a count of the requests of clients, with the failed ones by their error.
pub fn traffic<'a>(
    millis: u64,
    requests: u64,
    errors: impl IntoIterator<Item = (&'a str, u64)>,
) -> Traffic {
    let errors = errors.into_iter().map(|(error, count)| (error.to_owned(), count)).collect();
    Traffic { millis, requests, errors, ..Traffic::default() }
}

/// Defines a method for each fact that is one field.
macro_rules! setters {
    ($($field:ident: $type:ty),+ $(,)?) => {$(
        #[doc = concat!("Sets `", stringify!($field), "`.")]
        pub fn $field(mut self, value: impl Into<$type>) -> Self {
            self.0.$field = value.into();
            self
        }
    )+};
}

impl Builder<Home> {
    setters! {
        host: Option<HostId>,
        pod_ip: Option<IpAddr>,
        claims: Vec<Claim>,
        emptied_at: Option<Timestamp>,
        is_managed: bool,
        wants_replacement: bool,
        fence: Option<Fence>,
        seeding: Option<Seeding>,
        is_own_seed: bool,
        seed_argument: Option<(String, String)>,
        differs_only_in_seeds: bool,
        creation: Option<String>,
        inspection: Option<Inspection>,
        traffic: Option<Result<Traffic, String>>,
        check: Option<Result<(), String>>,
    }

    /// Kubernetes remembers that this host has run here.
    pub fn traces(mut self, host: HostId, address: IpAddr) -> Self {
        self.0.traces = Traces { noted: Some(host), addresses: vec![address] };
        self
    }

    /// Sets the tags of the images of the pod and of its template. `latest` names no release.
    pub fn images(mut self, pod: &str, template: &str) -> Self {
        let release = |tag: &str| (tag != "latest").then(|| tag.to_owned());
        self.0.image = Image {
            changes: pod != template,
            release: release(pod),
            next_release: release(template),
        };
        self
    }
}

impl Builder<Hosting> {
    /// Sets the result of the readiness probes of these pods.
    pub fn readiness(
        mut self,
        pods: impl IntoIterator<Item = (PodName, Result<(), String>)>,
    ) -> Self {
        self.0.workplace.get_or_insert_default().readiness.extend(pods);
        self
    }

    setters! {
        job_pods: Vec<String>,
        refused_write: Option<String>,
    }
}

impl Builder<Inspection> {
    setters! {
        service: Option<Service>,
        claim: Option<String>,
        release: Option<String>,
        shows_crashes_since: Option<Timestamp>,
    }

    /// The process has started at this time, and `system.config` has this source, type and value of a further setting.
    pub fn in_effect(mut self, started: Timestamp, setting: &str, row: [&str; 3]) -> Self {
        let values = self.0.in_effect.get_or_insert(InEffect { started, rows: BTreeMap::new() });
        values.rows.insert(setting.to_owned(), row.map(Into::into));
        self
    }

    /// The server has ended at this time, and its service manager does not start it again.
    pub fn failed_at(mut self, at: Timestamp, error: &str) -> Self {
        self.0.mishap = Some(Mishap { at, is_crash: false, text: error.into() });
        self
    }

    /// Sets the time of the server's last crash, if it has crashed.
    pub fn crashed_at(mut self, time: Option<Timestamp>) -> Self {
        self.0.mishap = time.map(|at| Mishap { at, is_crash: true, text: "it has crashed".into() });
        self
    }
}
