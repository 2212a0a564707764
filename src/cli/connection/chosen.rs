//! Finds the members that a user means by names or by a place.

use super::source::Source;
use crate::{
    scylla::cluster::{members::Member, view::View},
    text::listed,
};
use std::{collections::BTreeSet, net::IpAddr};
use tokio::{net::lookup_host, time::timeout};
use uuid::Uuid;

/// Returns the hosts with these names, addresses or ids.
pub(crate) async fn named(
    view: &View<'_>,
    source: &Source,
    list: &[String],
) -> Result<BTreeSet<Uuid>, String> {
    let mut hosts = BTreeSet::new();
    for name in list.iter().map(|name| name.trim()) {
        let mut found = by_name(view, name);
        if found.is_empty() && source.is_live() && name.parse::<Uuid>().is_err() {
            let addresses = timeout(source.settings.access.limit, lookup_host((name, 0))).await;
            for address in addresses.into_iter().flatten().flatten() {
                found.extend(by_name(view, &address.ip().to_string()));
            }
        }
        if found.len() != 1 {
            let all: Vec<_> = view.members.iter().map(|member| &member.node).collect();
            let count = if found.is_empty() { "no member is" } else { "several members are" };
            return Err(format!(
                "{count} named '{name}'; give a host id, or one of {}",
                listed(&all)
            ));
        }
        hosts.append(&mut found);
    }
    Ok(hosts)
}

/// Returns the hosts with this name, address or id. Group 0 may have a host that is no member.
fn by_name(view: &View<'_>, name: &str) -> BTreeSet<Uuid> {
    let (id, address) =
        (name.parse::<Uuid>().ok(), name.trim_matches(['[', ']']).parse::<IpAddr>().ok());
    let is_meant = |member: &&Member| member.node == name || Some(member.host_id) == id;
    let mut hosts: BTreeSet<_> =
        view.members.iter().filter(is_meant).map(|it| it.host_id).collect();
    for facts in view.facts().take(if hosts.is_empty() { usize::MAX } else { 0 }) {
        let listed = facts.members.iter().filter(|member| Some(member.peer) == address);
        hosts.extend(listed.filter_map(|member| member.host_id));
        hosts.extend(facts.in_group().filter(|host| Some(**host) == id));
    }
    hosts
}

/// Returns the hosts of a rack or of a data centre.
pub(crate) fn in_place(
    members: &[Member],
    data_center: Option<&str>,
    rack: Option<&str>,
) -> Result<BTreeSet<Uuid>, String> {
    let path = |member: &Member| format!("{}/{}", member.data_center, member.rack);
    let is_there = |member: &&Member| {
        data_center.is_none_or(|name| *name == member.data_center)
            && rack.is_none_or(|name| *name == member.rack || *name == path(member))
    };
    let there: Vec<_> = members.iter().filter(is_there).collect();
    let data_centers: BTreeSet<_> = there.iter().map(|member| &member.data_center).collect();
    match data_centers.len() {
        1 => Ok(there.iter().map(|member| member.host_id).collect()),
        0 => {
            let racks = Vec::from_iter(members.iter().map(path).collect::<BTreeSet<_>>());
            Err(format!(
                "no node is in that rack or data centre; the data centres and racks are {}",
                listed(&racks)
            ))
        }
        _ => Err("several data centres have a rack of that name; add --data-center".into()),
    }
}
