//! Finds out which pods a template or a `scylla.yaml` names as seeds.

use super::{
    container::{command_text, container, values},
    scylla_operator,
};
use crate::model::{
    crd::ClusterRef,
    observe::{Configuration, Seeding},
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Container};

/// Says how the start of other nodes depends on the pod with these [`dns_names`].
pub(super) fn seeding(
    container: &Container,
    names: [&str; 2],
    lacks_address: bool,
) -> Option<Seeding> {
    let text = command_text(container);
    if text.contains("--nodes-broadcast-address-type=podip") {
        return lacks_address.then_some(Seeding::NoAddress);
    }

    names_seed(values(&text, "seeds"), names).then_some(Seeding::InTemplate)
}

fn names_seed<'a>(lists: impl Iterator<Item = &'a str>, names: [&str; 2]) -> bool {
    let seeds = lists.flat_map(|list| list.split(','));
    let mut hosts = seeds.filter_map(|seed| seed.trim().split('.').next());
    hosts.any(|host| names.contains(&host))
}

/// Whether a pod would be its own seed, as far as names show that. Arguments win over the file.
/// scylla-operator chooses the seeds at each start.
pub(crate) fn is_own_seed(
    set: &StatefulSet,
    cluster: &ClusterRef,
    pod: &str,
    file: Option<&Configuration>,
) -> bool {
    if scylla_operator::manages(set) {
        return false;
    }

    let names = dns_names(set, pod);
    if let Some(server) = container(set, cluster) {
        let command = command_text(server);
        if values(&command, "seeds").next().is_some() {
            return names_seed(values(&command, "seeds"), names);
        }
    }

    // The seeds may come from a source that we cannot read. No name then shows the hazard.
    let Some(seeds) = file.and_then(seeds_in) else { return false };
    names_seed(std::iter::once(seeds), names)
}

fn seeds_in(file: &Configuration) -> Option<&str> {
    file.keys.get("seed_provider")?.pointer("/0/parameters/0/seeds")?.as_str()
}

/// Returns the names that can resolve to a pod's address: its own, and that of its headless
/// Service.
pub(super) fn dns_names<'a>(set: &'a StatefulSet, pod: &'a str) -> [&'a str; 2] {
    let service = set.spec.as_ref().and_then(|spec| spec.service_name.as_deref());
    [pod, service.unwrap_or(pod)]
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn the_arguments_or_else_the_file_name_a_pod_as_its_own_seed() {
        let file = b"seed_provider:\n- parameters:\n  - seeds: 'db-10.db, db-1.db'\n";
        let file = Configuration::new("scylla.yaml".into(), file.into());
        let cluster = ClusterRef { container: "scylla".into(), ..ClusterRef::new(Vec::new()) };
        for (arguments, seeds) in [
            (json!(["--seeds", "db-0.db.prod.svc"]), [true, false]),
            (json!(["--seeds=db-2.db"]), [false, false]),
            (json!(["--seeds=db"]), [true, true]),
            (json!([]), [false, true]),
        ] {
            let pod = json!({"spec": {"containers": [{"name": "scylla", "args": arguments}]}});
            let set = json!({"spec": {"serviceName": "db", "selector": {}, "template": pod}});
            let set = serde_json::from_str(&set.to_string()).unwrap();
            assert_eq!(
                ["db-0", "db-1"].map(|pod| is_own_seed(&set, &cluster, pod, Some(&file))),
                seeds
            );
        }
    }

    #[test]
    fn the_template_shows_which_pod_is_needed_as_a_seed() {
        let of = |container: Value| {
            seeding(&serde_json::from_value(container).unwrap(), ["db-1", "db"], true)
        };
        assert_eq!(of(json!({"args": ["--seeds", "db-0.db,db-1.db"]})), Some(Seeding::InTemplate));
        assert_eq!(
            of(json!({"env": [{"name": "SEEDS", "value": "db-1"}]})),
            Some(Seeding::InTemplate)
        );
        assert_eq!(of(json!({"args": ["--seeds=db.shop.svc"]})), Some(Seeding::InTemplate));
        assert_eq!(of(json!({"args": ["--seeds=db-10.db,db-seed", "db-1"]})), None);
        assert_eq!(
            of(json!({"command": ["sidecar --nodes-broadcast-address-type=PodIP"]})),
            Some(Seeding::NoAddress)
        );
    }
}
