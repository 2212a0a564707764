//! Finds out whether the seeds of a template or of a `scylla.yaml` lead to a pod itself.

use super::command::{CommandLine, is_dynamic};
use crate::{
    kubernetes::observe::network::{Names, cluster_ip},
    scylla::{
        instance::{Configuration, Reading, SeedRole},
        procedure::pods::NAME_LABEL,
    },
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Service};
use kube::ResourceExt as _;
use std::{collections::BTreeMap, net::IpAddr};

const INDEX_LABEL: &str = "apps.kubernetes.io/pod-index";

/// The pod for which the seeds are judged.
pub(super) struct Candidate<'a> {
    pub set: &'a StatefulSet,
    pub name: &'a str,
    pub address: Option<IpAddr>,
}

/// The template wins over the file.
pub(super) fn role(
    pod: &Candidate<'_>,
    line: &CommandLine,
    file: Option<&Configuration>,
    names: &Names<'_>,
) -> Reading<SeedRole> {
    let lists = line.values("seeds");
    let (role, seeds): (_, Vec<_>) = if lists.is_empty() {
        (SeedRole::InFile, file.into_iter().flat_map(Configuration::seeds).collect())
    } else {
        (SeedRole::InTemplate, lists.iter().flat_map(|list| list.split(',')).collect())
    };

    let seeds = seeds.into_iter().map(str::trim).filter(|seed| !seed.is_empty());
    let verdicts: Vec<_> = seeds.map(|seed| pod.is_behind(seed, names)).collect();
    if verdicts.contains(&Ok(true)) {
        return Ok(role);
    }
    if verdicts.is_empty() {
        return Err("neither the pod template nor a ConfigMap names the seeds".into());
    }

    match verdicts.into_iter().find_map(Result::err) {
        Some(doubt) => Err(doubt),
        None => Ok(SeedRole::None),
    }
}

impl Candidate<'_> {
    /// Whether the node in this pod would take this seed for itself.
    fn is_behind(&self, seed: &str, names: &Names<'_>) -> Reading<bool> {
        if let Ok(address) = seed.parse() {
            return self.has_address(address, names);
        }

        let host = seed.split('.').next().unwrap_or(seed);
        if is_dynamic(host) {
            return Err("a script or another object chooses the seeds".into());
        }

        let headless = self.set.spec.as_ref().and_then(|spec| spec.service_name.as_deref());
        if host == self.name || Some(host) == headless {
            return Ok(true);
        }

        let is_pod = host.rsplit_once('-').is_some_and(|(_, end)| end.parse::<u32>().is_ok());
        match names.services.map(|services| services.get(host)) {
            Ok(Some(service)) => self.is_behind_service(service, names),
            _ if is_pod => Ok(false),
            Ok(None) => Err(format!("the seed {host} is no pod or Service of this namespace")),
            Err(why) => Err(format!("the Service of the seed {host} cannot be read: {why}")),
        }
    }

    fn has_address(&self, address: IpAddr, names: &Names<'_>) -> Reading<bool> {
        let mut services = names.services.into_iter().flat_map(BTreeMap::values);
        if let Some(service) = services.find(|service| cluster_ip(service) == Some(address)) {
            return self.is_behind_service(service, names);
        }

        if self.address == Some(address) {
            Ok(true)
        } else if names.announced.contains(&address) {
            Ok(false)
        } else {
            Err(format!("the seed {address} is the address of no member and of no Service"))
        }
    }

    /// A ClusterIP is harmless, unless the node broadcasts it as its own address.
    fn is_behind_service(&self, service: &Service, names: &Names<'_>) -> Reading<bool> {
        let name = service.name_any();
        let selector = service.spec.as_ref().and_then(|spec| spec.selector.as_ref());
        let Some(selector) = selector.filter(|selector| !selector.is_empty()) else {
            return Err(format!("the Service of the seed {name} has no selector"));
        };
        if !selector.iter().all(|(key, value)| self.label(key) == Some(value)) {
            return Ok(false);
        }

        let Some(address) = cluster_ip(service) else { return Ok(true) };
        let selects_only_this =
            selector.contains_key(NAME_LABEL) || selector.contains_key(INDEX_LABEL);

        // A Service that is named after its pod exists to be that pod's address.
        Ok(selects_only_this && (name.contains(self.name) || names.announced.contains(&address)))
    }

    fn label(&self, key: &str) -> Option<&str> {
        match key {
            NAME_LABEL => Some(self.name),
            INDEX_LABEL => self.name.rsplit('-').next(),
            _ => {
                let metadata = self.set.spec.as_ref()?.template.metadata.as_ref()?;
                metadata.labels.as_ref()?.get(key).map(String::as_str)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// Returns the roles of db-0 and db-1. The file names db-1.
    fn roles(container: Value) -> [Reading<SeedRole>; 2] {
        let file = b"seed_provider:\n- parameters:\n  - seeds: 'db-10.db, db-1.db'\n";
        let file = Configuration::new("scylla.yaml".into(), file.into());
        let template = json!({"metadata": {"labels": {"app": "db"}}});
        let set = json!({"spec": {"serviceName": "db", "selector": {}, "template": template}});
        let set = serde_json::from_value(set).unwrap();

        let services = [
            ("db-0-internal", "10.96.0.1", json!({NAME_LABEL: "db-0"})),
            ("first", "10.96.0.2", json!({INDEX_LABEL: "0"})),
            ("survivor", "10.96.0.3", json!({NAME_LABEL: "db-0"})),
            ("clients", "10.96.0.4", json!({"app": "db"})),
            ("peers", "None", json!({"app": "db"})),
        ];
        let services = services.map(|(name, address, selector)| {
            let spec = json!({"clusterIP": address, "selector": selector});
            let service = json!({"metadata": {"name": name}, "spec": spec});
            (name.to_owned(), serde_json::from_value(service).unwrap())
        });
        let names =
            Names { services: Ok(&services.into()), announced: [[10, 96, 0, 2].into()].into() };

        let line = CommandLine::of(&serde_json::from_value(container).unwrap());
        ["db-0", "db-1"].map(|name| {
            role(&Candidate { set: &set, name, address: None }, &line, Some(&file), &names)
        })
    }

    #[test]
    fn a_seed_is_followed_to_the_pods_that_would_take_it_for_themselves() {
        use SeedRole::{InFile, InTemplate, None};

        for (seeds, expected) in [
            ("db-0.db.$(NAMESPACE).svc", [InTemplate, None]),
            ("db-10.db,db-1.db", [None, InTemplate]),
            ("db", [InTemplate, InTemplate]),
            ("peers.shop.svc", [InTemplate, InTemplate]),
            ("db-0-internal", [InTemplate, None]),
            ("first", [InTemplate, None]),
            ("10.96.0.2", [InTemplate, None]),
            ("survivor,clients", [None, None]),
        ] {
            assert_eq!(roles(json!({"args": ["--seeds", seeds]})), expected.map(Ok), "{seeds}");
        }

        let variable = json!({"env": [{"name": "DB_SEEDS", "value": "db-1"}]});
        assert_eq!(roles(variable), [Ok(None), Ok(InTemplate)]);
        assert_eq!(roles(json!({})), [Ok(None), Ok(InFile)]);
    }

    proptest::proptest! {
        /// Such a pod would found a cluster of its own on an empty disk.
        #[test]
        fn a_pod_that_is_among_its_seeds_is_never_said_to_be_none(
            mut seeds in proptest::collection::vec(r"db-[1-9]\.db|clients|10\.0\.0\.9|\$SEED", 0..4),
            own in r"db-0(\.db(\.shop\.svc)?)?|db|peers",
            place in 0..4_usize,
            comma in " ?, {0,2}",
            form in 0..4_usize,
        ) {
            seeds.insert(place.min(seeds.len()), own);
            let list = seeds.join(&comma);
            let containers = [
                json!({"args": ["--seeds", list]}),
                json!({"args": [format!("--seeds={list}"), "--smp", "1"]}),
                json!({"command": ["sh", "-c", format!("exec scylla --seeds \"{list}\" --smp 1")]}),
                json!({"env": [{"name": "SEEDS", "value": list}]}),
            ];

            let [role, _] = roles(containers[form].clone());
            proptest::prop_assert_ne!(role, Ok(SeedRole::None));
        }
    }

    #[test]
    fn a_seed_that_cannot_be_followed_is_named() {
        for (seeds, words) in
            [("$SEED", "a script"), ("other.example", "other"), ("10.0.0.9", "10.0.0.9")]
        {
            let [role, _] = roles(json!({"args": [format!("--seeds={seeds}")]}));
            assert!(role.unwrap_err().contains(words), "{seeds}");
        }
    }
}
