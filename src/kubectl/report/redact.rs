//! Leaves secrets out of a report, and replaces addresses and machine names with placeholders. The
//! same address always gets the same placeholder, so that readers can still tell nodes apart.

use serde_json::{Map, Value};
use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
};

/// Stands for a value that was left out.
const LEFT_OUT: &str = "(left out)";
/// Addresses that say nothing about a network.
const KEPT: [IpAddr; 4] = [
    IpAddr::V4(Ipv4Addr::LOCALHOST),
    IpAddr::V4(Ipv4Addr::UNSPECIFIED),
    IpAddr::V6(Ipv6Addr::LOCALHOST),
    IpAddr::V6(Ipv6Addr::UNSPECIFIED),
];
/// In a log, the value after one of these words is a secret.
const SECRETS: [&str; 5] = ["password", "passwd", "secret", "token", "authorization"];
/// The annotation in which kubectl stores a copy of the whole object.
const COPY: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Replaces addresses and names, and counts what it has replaced.
#[derive(Debug, Default)]
pub struct Redactor {
    addresses: BTreeMap<IpAddr, String>,
    machines: BTreeMap<String, String>,
    left_out: usize,
}

impl Redactor {
    /// Adds the name of a machine, which later texts must not contain.
    pub fn hide(&mut self, machine: &str) {
        let next = format!("machine-{}", self.machines.len() + 1);
        if !machine.is_empty() && machine.parse::<IpAddr>().is_err() {
            self.machines.entry(machine.to_owned()).or_insert(next);
        }
    }

    /// Returns what was replaced or left out, for people.
    pub fn summary(&self) -> String {
        format!(
            "replaced by placeholders: {} addresses and {} names of machines; left out: {} values \
             that may be secret, such as environment variables and passwords",
            self.addresses.len(),
            self.machines.len(),
            self.left_out
        )
    }

    /// Leaves out the parts of a Kubernetes object that may contain secrets. These include
    /// environment variable values, command lines, and the annotation that holds a copy of the
    /// object.
    pub fn object(&mut self, value: &mut Value) {
        match value {
            Value::Object(fields) => {
                fields.remove("managedFields");
                self.leave_out(fields);
                fields.values_mut().for_each(|field| self.object(field));
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.object(item)),
            _ => {}
        }
    }

    fn leave_out(&mut self, fields: &mut Map<String, Value>) {
        if let Some(Value::Object(annotations)) = fields.get_mut("annotations") {
            self.left_out += usize::from(annotations.remove(COPY).is_some());
        }
        for name in ["args", "command", "data", "stringData", "binaryData"] {
            if let Some(value) = fields.get_mut(name).filter(|value| !value.is_null()) {
                *value = LEFT_OUT.into();
                self.left_out += 1;
            }
        }
        let variables = fields.get_mut("env").and_then(Value::as_array_mut).into_iter().flatten();
        for value in variables.filter_map(|variable| variable.get_mut("value")) {
            *value = LEFT_OUT.into();
            self.left_out += 1;
        }
    }

    /// Returns the text without addresses, names of machines and passwords.
    pub fn text(&mut self, text: &str) -> String {
        let text = self.without_machines(text);
        let mut redacted = String::with_capacity(text.len());
        for line in text.split_inclusive('\n') {
            let line = self.without_secrets(line);
            redacted += &self.without_addresses(&line);
        }
        redacted
    }

    /// Replaces whole names only. The domain after a name belongs to it.
    fn without_machines(&self, text: &str) -> String {
        let mut names: Vec<_> = self.machines.iter().collect();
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

    fn without_secrets(&mut self, line: &str) -> String {
        let mut line = line.to_owned();
        for word in SECRETS {
            let mut from = 0;
            // Lower case of ASCII letters only, so that positions stay the same.
            while let Some(at) = line.to_ascii_lowercase()[from..].find(word) {
                from += at + word.len();
                let Some((start, end)) = value_at(&line[from..]) else { continue };
                line.replace_range(from + start..from + end, LEFT_OUT);
                from += start + LEFT_OUT.len();
                self.left_out += 1;
            }
        }
        line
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

    /// Returns the word, or a placeholder if it is an address. A port stays.
    fn word(&mut self, word: &str) -> String {
        let bare = word.trim_end_matches(['.', ':']);
        let end = &word[bare.len()..];
        if let Ok(address) = word.parse().or_else(|_| bare.parse()) {
            // An IPv6 address may end with colons.
            let end = if word.parse::<IpAddr>().is_ok() { "" } else { end };
            return self.placeholder(address) + end;
        }
        match bare.parse::<SocketAddr>() {
            Ok(socket) => format!("{}:{}{end}", self.placeholder(socket.ip()), socket.port()),
            Err(_) => word.to_owned(),
        }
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

/// Returns the place of the value in a text such as ` = 'value'` or `": "value"`. `None` if no value
/// follows.
fn value_at(text: &str) -> Option<(usize, usize)> {
    let sign = text.find(|c: char| !c.is_whitespace() && c != '"' && c != '\'')?;
    let after = text[sign..].strip_prefix([':', '='])?;
    let value = after.trim_start_matches([' ', '\t']);
    let quote = value.chars().next().filter(|c| ['"', '\''].contains(c));
    let value = quote.map_or(value, |quote| value.trim_start_matches(quote));
    let ends = |c: char| match quote {
        Some(quote) => c == quote || c == '\n',
        None => c == '\n' || c == ',' || c == ';' || c == '}',
    };
    let length = value.find(ends).unwrap_or(value.len());
    let start = text.len() - value.len();
    (length > 0).then_some((start, start + length))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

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
    fn whole_names_of_machines_are_replaced_with_their_domains() {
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
    fn passwords_are_left_out_of_logs() {
        let mut redactor = Redactor::default();
        assert_eq!(
            redactor.text("CREATE ROLE a WITH PASSWORD = 'x y' AND LOGIN\n{\"token\":\"abc\", \"n\":1}\nsecretName: b\n"),
            "CREATE ROLE a WITH PASSWORD = '(left out)' AND LOGIN\n{\"token\":\"(left out)\", \"n\":1}\nsecretName: b\n"
        );
    }

    #[test]
    fn objects_lose_what_may_be_secret() {
        let mut object = json!({
            "metadata": {"name": "x", "managedFields": [1], "annotations": {COPY: "{}", "kept": "a"}},
            "spec": {"containers": [{"args": ["--key=1"], "env": [{"name": "A", "value": "b"},
                {"name": "C", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]}]},
        });
        let mut redactor = Redactor::default();
        redactor.object(&mut object);
        assert_eq!(
            object,
            json!({
                "metadata": {"name": "x", "annotations": {"kept": "a"}},
                "spec": {"containers": [{"args": LEFT_OUT, "env": [{"name": "A", "value": LEFT_OUT},
                    {"name": "C", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]}]},
            })
        );
        assert_eq!(redactor.left_out, 3);
    }
}
