//! Replaces addresses and the names of Kubernetes nodes in a report with placeholders, and applies [`secrets`]. The
//! same address always gets the same placeholder, so that readers can still tell nodes apart.

use crate::text::secrets;
use regex::Regex;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    sync::LazyLock,
};

/// Addresses that say nothing about a network.
const KEPT: [IpAddr; 4] = [
    IpAddr::V4(Ipv4Addr::LOCALHOST),
    IpAddr::V4(Ipv4Addr::UNSPECIFIED),
    IpAddr::V6(Ipv6Addr::LOCALHOST),
    IpAddr::V6(Ipv6Addr::UNSPECIFIED),
];
/// An IPv4 address inside a host name, such as `ip-192-0-2-16`.
#[expect(clippy::expect_used, reason = "the pattern is constant, and a test uses it")]
static DASHED: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\b[0-9]{1,3}(-[0-9]{1,3}){3}\b").expect("the pattern is valid"));

/// Replaces addresses and names, and counts what it has replaced.
#[derive(Debug, Default)]
pub struct Redactor {
    addresses: BTreeMap<IpAddr, String>,
    kubernetes_nodes: BTreeMap<String, String>,
    left_out: usize,
}

impl Redactor {
    /// Adds the name of a Kubernetes node, which later texts must not contain.
    pub fn hide(&mut self, kubernetes_node: &str) {
        let next = format!("machine-{}", self.kubernetes_nodes.len() + 1);
        if !kubernetes_node.is_empty() && kubernetes_node.parse::<IpAddr>().is_err() {
            self.kubernetes_nodes.entry(kubernetes_node.to_owned()).or_insert(next);
        }
    }

    /// Returns what was replaced or left out, for people.
    pub fn summary(&self) -> String {
        format!(
            "replaced by placeholders: {} addresses and {} names of Kubernetes nodes; left out: {} \
             texts that look like passwords or keys",
            self.addresses.len(),
            self.kubernetes_nodes.len(),
            self.left_out
        )
    }

    /// Applies [`Self::text`] to each string of a value.
    pub fn strings(&mut self, value: &mut Value) {
        match value {
            Value::Object(fields) => fields.values_mut().for_each(|field| self.strings(field)),
            Value::Array(items) => items.iter_mut().for_each(|item| self.strings(item)),
            Value::String(text) => *text = self.text(text),
            _ => {}
        }
    }

    /// Returns the text without IP addresses, names of Kubernetes nodes, and secrets that have a sign.
    pub fn text(&mut self, text: &str) -> String {
        let (text, left_out) = secrets::leave_out(&self.without_kubernetes_nodes(text));
        self.left_out += left_out;
        let text = self.without_addresses(&text);
        let replace = |found: &regex::Captures<'_>| match found[0].replace('-', ".").parse() {
            Ok(address) => self.placeholder(address),
            Err(_) => found[0].to_owned(),
        };
        DASHED.replace_all(&text, replace).into_owned()
    }

    /// Replaces whole names only. The domain after a name belongs to it.
    fn without_kubernetes_nodes(&self, text: &str) -> String {
        let mut names: Vec<_> = self.kubernetes_nodes.iter().collect();
        names.sort_by_key(|(name, _)| std::cmp::Reverse(name.len()));
        let is_of_name = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        let mut text = text.to_owned();
        for (name, placeholder) in names {
            let mut rest = text.as_str();
            let mut kept = String::with_capacity(text.len());
            while let Some(at) = rest.find(name.as_str()) {
                let (before, after) = (&rest[..at], &rest[at + name.len()..]);
                kept += before;
                let is_whole = !kept.ends_with(is_of_name) && !after.starts_with(is_of_name);
                kept += if is_whole { placeholder } else { name };
                rest = if is_whole { &after[domain(after)..] } else { after };
            }
            text = kept + rest;
        }
        text
    }

    fn without_addresses(&mut self, line: &str) -> String {
        let is_of_address = |c: char| c.is_ascii_alphanumeric() || c == '.' || c == ':';
        let mut kept = String::with_capacity(line.len());
        let mut rest = line;
        while let Some(start) = rest.find(is_of_address) {
            let length = rest[start..].find(|c| !is_of_address(c)).unwrap_or(rest.len() - start);
            let word = &rest[start..start + length];
            kept += &rest[..start];
            kept += &self.word(word);
            rest = &rest[start + length..];
        }
        kept + rest
    }

    /// Returns the word with a placeholder for each address in it, as in `key:10.0.0.1`.
    fn word(&mut self, word: &str) -> String {
        if let Some(replaced) = self.address(word) {
            return replaced;
        }
        if let Some((key, value)) = word.split_once(':')
            && let Some(replaced) = self.address(value)
        {
            return format!("{key}:{replaced}");
        }
        let parts = word.split(':').map(|part| {
            let end = part.match_indices('.').nth(3).map_or(part.len(), |(at, _)| at);
            let address = part[..end].parse().map(|address| self.placeholder(address));
            address.map_or_else(|_| part.to_owned(), |address| address + &part[end..])
        });
        parts.collect::<Vec<_>>().join(":")
    }

    /// Returns a placeholder if the word is an address. A port stays.
    fn address(&mut self, word: &str) -> Option<String> {
        let bare = word.trim_end_matches(['.', ':']);
        let end = &word[bare.len()..];
        if let Ok(address) = word.parse().or_else(|_| bare.parse()) {
            // An IPv6 address may end with colons.
            let end = if word.parse::<IpAddr>().is_ok() { "" } else { end };
            return Some(self.placeholder(address) + end);
        }
        let socket: SocketAddr = bare.parse().ok()?;
        Some(format!("{}:{}{end}", self.placeholder(socket.ip()), socket.port()))
    }

    fn placeholder(&mut self, address: IpAddr) -> String {
        if KEPT.contains(&address) {
            return address.to_string();
        }
        let next = format!("address-{}", self.addresses.len() + 1);
        self.addresses.entry(address).or_insert(next).clone()
    }
}

/// Returns the length of the domain with which `text` begins, such as `.example.org`.
fn domain(text: &str) -> usize {
    let is_of_domain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '.';
    if !text
        .strip_prefix('.')
        .is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_alphanumeric()))
    {
        return 0;
    }
    let length = text.find(|c| !is_of_domain(c)).unwrap_or(text.len());
    text[..length].trim_end_matches(['.', '-']).len()
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn no_planted_secret_survives(
            before in "([ -~]{0,20}[ \n])?",
            sign in "(?i-u)(password|passphrase|db_pwd|secret|x-auth-token|api[_-]?key)\"? ?[:=] ?[\"']?|--password |cqlsh -p |Bearer ",
            secret in "[ -~]{0,8}",
            after in "[ -~\n]{0,20}",
        ) {
            let text = Redactor::default().text(&format!("{before}{sign}{secret}PLANTED{after}"));
            proptest::prop_assert!(!text.contains("PLANTED"), "{}", text);
        }

        #[test]
        fn no_planted_address_survives(
            before in "([a-z =/(\\[\"]{0,8}[ =/(\\[\":])?",
            address in proptest::prelude::any::<IpAddr>(),
            after in "([ ,/)\\]\"][a-z ]{0,8})?",
        ) {
            proptest::prop_assume!(!KEPT.contains(&address));
            let text = Redactor::default().text(&format!("{before}{address}{after}"));
            proptest::prop_assert!(!text.contains(&address.to_string()), "{}", text);
        }
    }

    #[test]
    fn an_address_always_gets_the_same_placeholder() {
        let mut redactor = Redactor::default();
        let text = "10.0.0.1:9042 sees [fd00::7]:7000, 10.0.0.2. and 10.0.0.1; not 127.0.0.1, \
                    12:30:05 or v1.2.3.4 at std::net";
        assert_eq!(
            redactor.text(text),
            "address-1:9042 sees [address-2]:7000, address-3. and address-1; not 127.0.0.1, \
             12:30:05 or v1.2.3.4 at std::net"
        );
        assert!(redactor.summary().contains("3 addresses and 0 names"));
    }

    #[test]
    fn whole_names_of_kubernetes_nodes_are_replaced_with_their_domains() {
        let mut redactor = Redactor::default();
        redactor.hide("db");
        redactor.hide("rack1-a");
        redactor.hide("10.0.0.1");
        assert_eq!(
            redactor.text("db-0 runs on rack1-a.example.org, rack1-ab or db. db"),
            "db-0 runs on machine-2, rack1-ab or machine-1. machine-1"
        );
    }

    #[test]
    fn addresses_inside_longer_words_are_replaced() {
        let text = "listen_address:192.0.2.11 peer:fd00::7 ip-192-0-2-11.internal 192.0.2.12.nip.io \
                    at 2026-12-26-11";
        assert_eq!(
            Redactor::default().text(text),
            "listen_address:address-1 peer:address-2 ip-address-1.internal address-3.nip.io \
             at 2026-12-26-11"
        );
    }
}
