//! The settings for authentication and encryption that 2027.1 treats differently.
//!
//! Earlier releases start without the protection if such a setting has a value that they cannot use, and 2027.1 refuses
//! to start. Correcting the value would switch the protection on and could cut clients off, so each remedy first keeps
//! the present behavior.

use super::{Start, Violation};
use crate::scylla::facts::options::{MALFORMED, Options, SECURITY_MAPS};

const INTERNODE: &str = "server_encryption_options.internode_encryption";
const CLIENTS: &str = "client_encryption_options.enabled";
const ALTERNATOR_AUTHORIZATION: &str = "alternator_enforce_authorization";

const APACHE: &str = "org.apache.cassandra.auth.";
const SCYLLA: &str = "com.scylladb.auth.";

/// Each class with its package, and whether the server also takes it without the package.
const AUTHENTICATORS: [(&str, &str, bool); 6] = [
    (APACHE, "AllowAllAuthenticator", true),
    (APACHE, "PasswordAuthenticator", true),
    (SCYLLA, "CertificateAuthenticator", true),
    (SCYLLA, "CertificateOrPasswordAuthenticator", true),
    (SCYLLA, "SaslauthdAuthenticator", false),
    (SCYLLA, "TransitionalAuthenticator", false),
];
const AUTHORIZERS: [(&str, &str, bool); 3] = [
    (APACHE, "AllowAllAuthorizer", true),
    (APACHE, "CassandraAuthorizer", true),
    (SCYLLA, "TransitionalAuthorizer", false),
];

fn is_on(value: &str) -> bool {
    matches!(value.to_lowercase().as_str(), "true" | "1")
}

fn is_off(value: &str) -> bool {
    matches!(value.to_lowercase().as_str(), "" | "none" | "false" | "no" | "off" | "n" | "0")
}

fn is_internode_mode(value: &str) -> bool {
    matches!(value, "all" | "dc" | "rack" | "transitional")
}

fn is_client_auth_mode(value: &str) -> bool {
    is_on(value) || value.eq_ignore_ascii_case("optional")
}

fn unusable_value(key: &str, value: &str, present_behavior: &str) -> Violation {
    Violation::of_options(
        format!("{key} is \"{value}\", which the server cannot use, so that protection is off"),
        format!(
            "Set {key} to {present_behavior}, which keeps the present behavior. Switch the \
             protection on in a separate change."
        ),
    )
}

fn encrypts_between_nodes(options: &Options) -> bool {
    options.text(INTERNODE, "").is_some_and(is_internode_mode)
}

fn encrypts_for_clients(options: &Options) -> bool {
    options.text(CLIENTS, "").is_some_and(is_on)
}

fn encrypts_for_alternator(options: &Options) -> bool {
    options.text("alternator_https_port", "0").is_some_and(|port| port != "0")
}

pub(super) fn first_unusable(start: &Start<'_>) -> Option<Violation> {
    unusable(&start.options).into_iter().next()
}

/// Returns each setting with which 2027.1 would refuse to start.
pub(crate) fn unusable(options: &Options) -> Vec<Violation> {
    let mut violations = Vec::new();

    for (key, classes) in [("authenticator", &AUTHENTICATORS[..]), ("authorizer", &AUTHORIZERS)] {
        let (_, default, _) = classes[0];
        let Some(value) = options.text(key, default) else { continue };

        let is_known = classes.iter().any(|(package, class, has_short_form)| {
            value.strip_prefix(package) == Some(class) || (*has_short_form && value == *class)
        });
        if !is_known {
            violations.push(unusable_value(key, value, default));
        }
    }

    // Only the command line takes 1 and 0 for this switch, and the running server then reports true or false.
    if let Some(value @ ("1" | "0")) = options.text(ALTERNATOR_AUTHORIZATION, "") {
        violations.push(unusable_value(ALTERNATOR_AUTHORIZATION, value, "false"));
    }

    for map in SECURITY_MAPS {
        if options.is_set(&format!("{map}.{MALFORMED}")) == Some(true) {
            violations.push(Violation::of_options(
                format!(
                    "{map} is not a map with one value for each key, so the server ignores all of it"
                ),
                format!(
                    "Remove {map}, which keeps the present behavior. Switch the encryption on in a \
                     separate change."
                ),
            ));
        }
    }

    let mut check = |key: &str, is_valid: fn(&str) -> bool, off: &str| {
        let value = options.text(key, "").filter(|value| !is_off(value) && !is_valid(value));
        violations.extend(value.map(|value| unusable_value(key, value, off)));
    };
    check(INTERNODE, is_internode_mode, "none");
    check(CLIENTS, is_on, "false");

    for (map, is_used) in [
        ("server_encryption_options", encrypts_between_nodes(options)),
        ("client_encryption_options", encrypts_for_clients(options)),
        ("alternator_encryption_options", encrypts_for_alternator(options)),
    ] {
        if is_used {
            check(&format!("{map}.require_client_auth"), is_client_auth_mode, "false");
        }
    }

    violations
}

/// Returns a warning for each kind of connection that could fail once the default allows only TLS 1.3.
pub(crate) fn tls_warnings(options: &Options) -> Vec<String> {
    let priorities = |map: &str| options.text(&format!("{map}.priority_string"), "");
    let mut warnings = Vec::new();

    if encrypts_between_nodes(options)
        && priorities("server_encryption_options").is_some_and(excludes_tls_1_3)
    {
        warnings.push(
            "The priority_string in server_encryption_options excludes TLS 1.3, which is all that \
             2027.1 allows by default. Allow both TLS 1.2 and TLS 1.3 on every node, and restart the \
             nodes one at a time, before you upgrade to 2027.1."
                .to_owned(),
        );
    }

    for (map, clients, is_used) in [
        ("client_encryption_options", "CQL", encrypts_for_clients(options)),
        ("alternator_encryption_options", "Alternator", encrypts_for_alternator(options)),
    ] {
        if is_used && priorities(map) == Some("") {
            warnings.push(format!(
                "By default, 2027.1 accepts only {clients} clients that support TLS 1.3. Before you \
                 upgrade to 2027.1, update any older client, or set a priority_string in {map} that \
                 also allows TLS 1.2."
            ));
        }
    }

    warnings
}

/// Applies the words of a GnuTLS priority string in their order.
fn excludes_tls_1_3(priorities: &str) -> bool {
    const TLS_1_3: [&str; 3] = ["VERS-TLS1.3", "VERS-TLS-ALL", "VERS-ALL"];

    priorities.to_uppercase().split(':').fold(false, |is_excluded, word| {
        match word.split_at_checked(1) {
            _ if word == "NONE" => true,
            Some(("+", versions)) if TLS_1_3.contains(&versions) => false,
            Some(("-" | "!", versions)) if TLS_1_3.contains(&versions) => true,
            _ => is_excluded,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::{
        facts::options::{FileOptions, RunningOptions},
        settings::values,
    };

    fn options(file: &str) -> Options {
        RunningOptions::default().on_machine(Some(&FileOptions::of(&values::keys(file).unwrap())))
    }

    #[test]
    fn a_value_that_leaves_a_protection_off_is_named() {
        for (file, key) in [
            ("authenticator: passwordauthenticator", "authenticator is"),
            ("authorizer: TransitionalAuthorizer", "authorizer is"),
            ("alternator_enforce_authorization: 1", ALTERNATOR_AUTHORIZATION),
            ("server_encryption_options: {internode_encryption: ALL}", INTERNODE),
            ("client_encryption_options: {enabled: yes}", CLIENTS),
            ("client_encryption_options: {enabled: true, require_client_auth: on}", "client_auth"),
            ("client_encryption_options: {enabled: true, cipher_suites: [a]}", "ignores all"),
            ("user_info_encryption:\n  enabled: true\n  key_provider:\n", "ignores all"),
            ("system_info_encryption: true", "ignores all"),
        ] {
            let violations = unusable(&options(file));
            assert!(
                matches!(&violations[..], [one] if one.cause.contains(key)),
                "{file}: {violations:?}"
            );
        }
    }

    #[test]
    fn usable_values_and_unused_ones_pass() {
        for file in [
            "",
            "authenticator: org.apache.cassandra.auth.PasswordAuthenticator",
            "authorizer: com.scylladb.auth.TransitionalAuthorizer",
            "client_encryption_options: {enabled: True, require_client_auth: optional}",
            "client_encryption_options: {enabled: no, require_client_auth: yes}",
            "server_encryption_options: {internode_encryption: dc}",
        ] {
            assert_eq!(unusable(&options(file)), [], "{file}");
        }
    }

    #[test]
    fn only_connections_that_may_lack_tls_1_3_get_a_warning() {
        let internode = |priorities| {
            format!(
                "server_encryption_options: {{internode_encryption: all, priority_string: '{priorities}'}}"
            )
        };

        for (file, count) in [
            ("client_encryption_options: {enabled: true}".to_owned(), 1),
            ("client_encryption_options: {enabled: true, priority_string: NORMAL}".to_owned(), 0),
            ("client_encryption_options: {enabled: false}".to_owned(), 0),
            (internode(""), 0),
            (internode("SECURE128:-VERS-ALL:+VERS-TLS1.2"), 1),
            (internode("SECURE128:-VERS-ALL:+VERS-TLS1.2:+VERS-TLS1.3"), 0),
            (internode("NORMAL:-VERS-TLS1.3"), 1),
        ] {
            assert_eq!(tls_warnings(&options(&file)).len(), count, "{file}");
        }
    }
}
