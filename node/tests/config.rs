//! Tests how a node interprets its configuration. Each case has a configuration file and
//! environment variables as input, and the effective values or the error as output.

use group0_node::config::{Config, Layers, default_path};
use std::fmt::Write as _;

fn read(file: &str, environment: &[(&str, &str)]) -> Result<Config, String> {
    let environment =
        environment.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    let layers = Layers::parse(file).map_err(|error| error.to_string())?;
    Config::read(layers.with_environment(environment)).map_err(|error| error.to_string())
}

fn transcript(config: &Config) -> String {
    let Config {
        listen,
        broadcast,
        cql,
        broadcast_rpc,
        admin,
        api,
        prometheus,
        seeds,
        flag,
        hold,
        ..
    } = config;
    let mut text = String::new();
    writeln!(
        text,
        "{} in {} ({}/{})",
        config.cluster_name,
        config.workdir.display(),
        config.data_center,
        config.rack
    )
    .expect("a string");
    writeln!(text, "peers {listen} as {broadcast}, cql {cql} as {broadcast_rpc}")
        .expect("a string");
    writeln!(text, "admin {admin}, api {api}, prometheus {prometheus}").expect("a string");
    writeln!(
        text,
        "seeds {seeds:?}, flag {flag:?}, hold {hold}, injections {:?}",
        config.injections
    )
    .expect("a string");
    write!(text, "unknown {:?}", config.unknown).expect("a string");
    text
}

fn shows(file: &str, environment: &[(&str, &str)], expected: &str) {
    let shown = read(file, environment).map_or_else(|error| error, |config| transcript(&config));
    let expected: Vec<&str> = expected.trim().lines().map(str::trim).collect();
    assert_eq!(shown, expected.join("\n"), "\nfile:\n{file}\nenvironment: {environment:?}");
}

#[test]
fn nothing_at_all_is_a_configuration() {
    shows(
        "",
        &[],
        r"Test Cluster in /var/lib/group0 (datacenter1/rack1)
        peers 127.0.0.1:7000 as 127.0.0.1, cql 127.0.0.1:9042 as 127.0.0.1
        admin 127.0.0.1:7001, api 127.0.0.1:10000, prometheus 127.0.0.1:9180
        seeds [], flag None, hold false, injections {}
        unknown []",
    );
}

#[test]
fn a_file_of_the_reference_is_understood() {
    shows(
        r"
cluster_name: 'prod'
workdir: /data
listen_address: 127.7.0.3
rpc_address: 127.7.0.3
api_address: 127.0.0.1
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: '127.7.0.1, node-2.example:7100'
consistent_cluster_management: 'True'
experimental_features: [udf]
error_injections_at_startup: [before_group0_founded, {name: after_group0_final, value: 1}]
",
        &[],
        r#"prod in /data (datacenter1/rack1)
        peers 127.7.0.3:7000 as 127.7.0.3, cql 127.7.0.3:9042 as 127.7.0.3
        admin 127.7.0.3:7001, api 127.0.0.1:10000, prometheus 127.7.0.3:9180
        seeds ["127.7.0.1", "node-2.example:7100"], flag Some(true), hold false, injections {"after_group0_final", "before_group0_founded"}
        unknown ["experimental_features"]"#,
    );
}

#[test]
fn the_environment_wins() {
    shows(
        "listen_address: 127.0.0.9\nseeds: [127.0.0.9]\nconsistent_cluster_management: \
         True\ncluster_name: one",
        &[
            ("GROUP0_LISTEN_ADDRESS", "0.0.0.0"),
            ("GROUP0_BROADCAST_ADDRESS", "10.1.2.3"),
            ("GROUP0_STORAGE_PORT", "7100"),
            ("GROUP0_SEEDS", "a, b"),
            ("GROUP0_CONSISTENT_CLUSTER_MANAGEMENT", "False"),
            ("GROUP0_CONSISTENT_CLUSTER_MANAGEMENT_HOLD", "true"),
            ("GROUP0_ERROR_INJECTIONS_AT_STARTUP", "[{name: before_proceed}]"),
            ("GROUP0_CLUSTER_NAME", "42"),
            ("GROUP0_SERVICE_HOST", "10.0.0.1"),
            ("GROUP0_PORT", "tcp://10.0.0.1:9042"),
            ("GROUP0_PORT_9042_TCP_ADDR", "10.0.0.1"),
            ("GROUP0_CLUSTER_SERVICE_PORT_CQL", "9042"),
            ("GROUP0_LOG_FORMAT", "json"),
            ("GROUP0_FAILURE_DETECTOR_TIMEOUT_MS", "60000"),
            ("CLUSTER_NAME", "other"),
        ],
        r#"42 in /var/lib/group0 (datacenter1/rack1)
        peers 0.0.0.0:7100 as 10.1.2.3, cql 0.0.0.0:9042 as 10.1.2.3
        admin 0.0.0.0:7001, api 0.0.0.0:10000, prometheus 0.0.0.0:9180
        seeds ["a", "b"], flag Some(false), hold true, injections {"before_proceed"}
        unknown ["failure_detector_timeout_ms"]"#,
    );
}

/// If the node cannot check whether its configuration file exists, it must report an error. It must
/// not treat the file as missing. The test uses a symbolic link to itself, which not even root can
/// resolve.
#[test]
fn a_file_that_may_not_be_seen_is_not_taken_for_none() {
    let workdir = tempfile::tempdir().expect("a directory");
    assert_eq!(default_path(workdir.path()), None);
    std::os::unix::fs::symlink("conf", workdir.path().join("conf")).expect("a link to itself");
    let path = default_path(workdir.path()).expect("something may be there");
    assert!(
        Layers::read(Some(&path), [])
            .expect_err("it cannot be read")
            .to_string()
            .contains("conf/scylla.yaml")
    );
}

#[test]
fn seeds_are_those_of_the_last_layer_that_names_any() {
    let seeds =
        |file: &str, environment: &[(&str, &str)]| read(file, environment).expect(file).seeds;
    let provider = "[{class_name: Simple, parameters: [{seeds: 'c'}]}]";
    let files = ["seeds: [a, b]", "seed_provider: [{parameters: [{seeds: 'a,b'}]}]"];
    for file in files {
        assert_eq!(seeds(file, &[]), ["a", "b"], "{file}");
        for nothing in ["", " "] {
            let nothing = [("GROUP0_SEEDS", nothing), ("GROUP0_SEED_PROVIDER", nothing)];
            assert_eq!(seeds(file, &nothing), ["a", "b"], "{file}");
        }
        assert_eq!(seeds(file, &[("GROUP0_SEEDS", "c")]), ["c"], "{file}");
        assert_eq!(seeds(file, &[("GROUP0_SEED_PROVIDER", provider)]), ["c"], "{file}");
    }
    assert_eq!(
        seeds(&files.join("\n").replacen("a, b", "d", 1), &[]),
        ["d"],
        "the shorter key wins"
    );
    assert!(
        seeds("", &[("GROUP0_SEEDS", "")]).is_empty()
            && seeds("seeds: []\nseed_provider: ", &[]).is_empty()
    );
    assert!(
        read("seeds: a", &[("GROUP0_SEED_PROVIDER", "c")])
            .expect_err("a text")
            .contains("'seed_provider'")
    );
}

#[test]
fn mistakes_are_named() {
    let mistakes = [
        (
            "storage_port: 70000",
            "Bad configuration: storage_port is 70000, expected a number from 0 to 65535",
        ),
        (
            "listen_address: 10.1.2",
            r#"Bad configuration: listen_address is "10.1.2", expected an IP address, or a host name that resolves"#,
        ),
        (
            "consistent_cluster_management: maybe",
            r#"Bad configuration: consistent_cluster_management is "maybe", expected true or false"#,
        ),
        ("num_tokens: 0", "Bad configuration: num_tokens is 0; at least 1 is needed"),
        (
            "raft_tick_in_ms: 0",
            "Bad configuration: raft_tick_in_ms is 0: give a number of milliseconds above 0",
        ),
        (
            "seeds: {a: b}",
            "Bad configuration: invalid value in 'seeds': expected addresses with commas between \
             them",
        ),
        (
            "seed_provider: [{class_name: Simple, seeds: a}]",
            "Bad configuration: invalid value in 'seed_provider': it has no parameters with the \
             key 'seeds'",
        ),
        (
            "seed_provider: a",
            "Bad configuration: invalid value in 'seed_provider': it has no parameters with the \
             key 'seeds'",
        ),
        (
            "seed_provider: [{parameters: [{seeds: }]}]",
            "Bad configuration: invalid value in 'seeds': expected addresses with commas between \
             them",
        ),
        ("[a, b]", "Bad configuration: expected `key: value` lines"),
        (
            "endpoint_snitch: Ec2Snitch",
            "Bad configuration: endpoint_snitch is Ec2Snitch, expected SimpleSnitch or \
             GossipingPropertyFileSnitch",
        ),
        (
            "listen_address: 0.0.0.0",
            "Bad configuration: broadcast_address is 0.0.0.0, which nobody can connect to: set it \
             to an address of this node",
        ),
        (
            "server_encryption_options: {internode_encryption: all}",
            "Bad configuration: server_encryption_options.certificate is missing; encryption \
             needs certificate, keyfile and truststore",
        ),
        (
            "server_encryption_options: {internode_encryption: dc}",
            "Bad configuration: server_encryption_options.internode_encryption is dc, expected \
             none or all",
        ),
        (
            "server_encryption_options: {internode_encryption: all, require_client_auth: false}",
            "Bad configuration: server_encryption_options.require_client_auth is false, but both \
             sides must present a certificate: set it to true or leave it out",
        ),
        (
            "server_encryption_options: {internode_encryption: all, certificate: c, keyfile: k, \
             truststore: t, server_name: a b}",
            "Bad configuration: server_encryption_options.server_name is a b: invalid dns name",
        ),
        (
            "admin_encryption_options: {enabled: true, certificate: c, keyfile: k}",
            "Bad configuration: admin_encryption_options.truststore is missing; encryption needs \
             certificate, keyfile and truststore",
        ),
        (
            "admin_encryption_options: true",
            "Bad configuration: admin_encryption_options is true, expected a map",
        ),
        (
            "client_encryption_options: {enabled: true}",
            "Bad configuration: client_encryption_options.certificate is missing; encryption \
             needs certificate and keyfile",
        ),
        (
            "client_encryption_options: {enabled: true, certificate: c, keyfile: k, \
             require_client_auth: true}",
            "Bad configuration: client_encryption_options.truststore is missing; encryption needs \
             certificate, keyfile and truststore",
        ),
        (
            "enable_error_injections: often",
            r#"Bad configuration: enable_error_injections is "often", expected true or false"#,
        ),
        (
            "recovery_leader: [a]",
            r#"Bad configuration: recovery_leader is ["a"], expected a host id"#,
        ),
    ];
    for (file, expected) in mistakes {
        assert_eq!(read(file, &[]).expect_err(file), expected, "{file}");
    }
    for file in ["a: !!binary /w==", "a: 1\n---\nb: 2", "a: *b", "a: [", "a:\n\tb: 1", "? [a]\n: b"]
    {
        let error = read(file, &[]).expect_err(file);
        let is_advice =
            ["Options", "Option<", "from_", "_for_"].iter().any(|it| error.contains(it));
        assert!(!is_advice && error.lines().count() == 1, "{file}: {error}");
    }
}

#[test]
fn a_protection_that_the_node_would_not_give_is_refused() {
    for (file, expected) in [
        ("authenticator: PasswordAuthenticator", "credentials_directory is missing"),
        (
            "authenticater: PasswordAuthenticator\ncredentials_directory: c",
            "would need no password",
        ),
        (
            "authenticator: com.x.TransitionalAuthenticator",
            "is TransitionalAuthenticator, expected",
        ),
        ("authenticator: AllowAllAuthenticator\nauthenticator: X", "the key authenticator twice"),
        ("authorizer: com.x.CassandraAuthorizer", "authorizer is com.x.CassandraAuthorizer"),
        ("audit: table", "audit is table"),
        ("user_info_encryption: {enabled: true}", "does not encrypt its files"),
        ("client_encryption_options: {require_client_auth: true}", "but TLS is off"),
        ("admin_encryption_options: {enabled: false, require_client_auth: true}", "but TLS is off"),
        ("server_encryption_options: {certificate: c}", "internode_encryption is missing"),
        ("client_encryption_options: {enable: true, certificate: c}", "enabled is missing"),
        ("client_encryption_options: {enabled: false, enabled: true}", "the key enabled twice"),
        (
            "client_encryption_options: {enabled: true, require_client_aut: true}",
            "aut is not supported",
        ),
    ] {
        let error = read(file, &[]).expect_err(file);
        assert!(error.contains(expected), "{file}: {error}");
    }

    let open = "authenticator: org.apache.cassandra.auth.AllowAllAuthenticator\naudit: none\n\
                user_info_encryption: {enabled: false}\n\
                client_encryption_options: {enabled: false, certificate: c, keystore_password: LEAK}";
    let config = read(open, &[]).expect("it asks for no protection");
    assert_eq!(config.credentials_directory, None);
    assert!(!format!("{config:?}").contains("LEAK"));
}

#[test]
fn a_password_beside_open_ports_of_grpc_gets_a_warning() {
    let file = "authenticator: PasswordAuthenticator\ncredentials_directory: c";
    assert_eq!(read(file, &[]).unwrap().warnings, [""; 0]);

    let warnings = read(file, &[("GROUP0_LISTEN_ADDRESS", "10.0.0.1")]).unwrap().warnings.concat();
    assert!(warnings.contains("10.0.0.1:7000") && warnings.contains("10.0.0.1:7001"), "{warnings}");
}

#[test]
fn names_keep_their_text_and_numbers_their_value() {
    for name in ["01", "1.10", "no", "True", "1e3", "0x1F", "1_000", "+1", ".inf", "1e999", "7"] {
        let file = format!("cluster_name: &name {name}\nrack: *name\n<<: {{data_center: {name}}}");
        let config = read(&file, &[("GROUP0_SEEDS", &format!("[{name}]"))]).expect(name);
        assert_eq!(
            [&config.cluster_name, &config.rack, &config.data_center, &config.seeds[0]],
            [name; 4]
        );
    }
    let file = "storage_port: 0x1b59\nnum_tokens: 1_0\nconsistent_cluster_management: y";
    let config = read(file, &[]).expect("fine");
    assert_eq!((config.listen.port(), config.num_tokens, config.flag), (7001, 10, Some(true)));
}

#[test]
fn the_first_value_of_a_repeated_key_counts() {
    let config = read("rack: a\nx: [1]\nrack: b\nx: {y: 2}\n", &[]).expect("it starts");
    assert_eq!(config.rack, "a");
    let [first, second] = &config.warnings[..] else { unreachable!("{:?}", config.warnings) };
    assert!(first.contains("key rack again") && second.contains("key x again"));
}

#[test]
fn a_host_name_is_an_address() {
    // The resolver knows this name without a network. Only its lower-case spelling is built in.
    let config = read("listen_address: LocalHost\nbroadcast_rpc_address: LOCALHOST", &[]).unwrap();
    assert_eq!(
        [config.listen.ip(), config.broadcast_rpc].map(|it| it.to_string()),
        ["127.0.0.1"; 2]
    );
}

#[test]
fn no_plain_port_opens_unasked_beside_one_that_demands_certificates() {
    for (must_prove, plain, port) in [
        (true, "", 9142),
        (true, "native_transport_port:", 9142),
        (true, "native_transport_port: 0", 9142),
        (true, "native_transport_port: 9042", 9042),
        (false, "", 9042),
        (false, "native_transport_port: null", 9142),
        (false, "native_transport_port: ~", 9142),
        (false, "native_transport_port: ''", 9042),
        (false, "native_transport_port: 9142", 9142),
    ] {
        let file = format!(
            "{plain}\nnative_transport_port_ssl: 9142\nclient_encryption_options: {{enabled: true, \
             require_client_auth: {must_prove}, certificate: c, keyfile: k, truststore: t}}"
        );
        let config = read(&file, &[]).expect(&file);
        assert_eq!((config.cql.port(), config.cql_tls_port), (port, Some(9142)), "{file}");
        assert_eq!(config.warnings.concat().contains("without TLS"), port == 9042, "{file}");
    }
    assert!(read("native_transport_port: null\nnative_transport_port_ssl: 9142", &[]).is_err());
}

#[test]
fn rack_and_data_center_come_from_the_property_file() {
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().join("scylla.yaml");
    std::fs::write(
        &path,
        "endpoint_snitch: org.apache.cassandra.locator.GossipingPropertyFileSnitch",
    )
    .expect("written");
    let load = || Layers::read(Some(&path), []).and_then(Config::read);
    assert!(load().expect_err("no file").to_string().contains("cassandra-rackdc.properties"));
    std::fs::write(
        directory.path().join("cassandra-rackdc.properties"),
        "# where\ndc = east\nrack=r7\nprefer_local=true\n",
    )
    .expect("written");
    let config = load().expect("complete");
    assert_eq!((config.data_center.as_str(), config.rack.as_str()), ("east", "r7"));
    // Files as Notepad (UTF-8 with a byte order mark) and PowerShell (UTF-16) save them.
    let marked = b"\xEF\xBB\xBFdc=west\r\nrack=r8\r\n";
    std::fs::write(directory.path().join("cassandra-rackdc.properties"), marked).expect("written");
    let wide: Vec<u8> = std::fs::read_to_string(&path)
        .expect("written")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    std::fs::write(&path, [&[0xFF, 0xFE], wide.as_slice()].concat()).expect("written");
    let config = load().expect("complete");
    assert_eq!((config.data_center.as_str(), config.rack.as_str()), ("west", "r8"));
    std::fs::write(directory.path().join("cassandra-rackdc.properties"), "dc=\nrack=r").unwrap();
    assert!(load().expect("a node with data starts").missing.concat().starts_with("dc is empty"));
    assert!(read("data_center: ''", &[]).unwrap().missing.concat().starts_with("data_center is"));
    let error =
        Layers::read(Some(&directory.path().join("missing.yaml")), []).expect_err("no such file");
    assert!(error.to_string().starts_with("cannot read the configuration"), "{error}");
}

#[test]
fn the_effective_values_are_shown_and_compared() {
    let (one, two) =
        (read("cluster_name: a", &[]).expect("fine"), read("cluster_name: b", &[]).expect("fine"));
    assert_eq!(one.effective["cluster_name"], "a");
    assert_eq!(one.effective["storage_port"], "7000");
    assert_eq!(one.changed_keys(&two), ["cluster_name"]);
}

#[test]
fn whose_place_a_node_takes_is_a_host_id() {
    let (lost, other) =
        ("6f1d5a40-0000-4000-8000-000000000001", "6f1d5a40-0000-4000-8000-000000000002");
    let file = format!("replace_node_first_boot: {lost}\nignore_dead_nodes_for_replace: '{other}'");
    let replaced = read(&file, &[]).unwrap().replaces.unwrap();
    assert_eq!(
        (replaced.host.to_string(), replaced.ignore.iter().map(ToString::to_string).collect()),
        (lost.to_owned(), vec![other.to_owned()])
    );
    let wrong = read("", &[("GROUP0_REPLACE_NODE_FIRST_BOOT", "db-0")]).unwrap_err();
    assert_eq!(wrong, "Bad configuration: replace_node_first_boot is \"db-0\", expected a host id");
}

#[test]
fn errors_injected_at_startup_permit_later_injections() {
    let may = |file: &str| read(file, &[]).expect(file).enable_injections;
    assert!(!may("") && !may("error_injections_at_startup: []"));
    assert!(
        may("enable_error_injections: true") && may("error_injections_at_startup: [before_left]")
    );
    assert!(!may("error_injections_at_startup: [before_left]\nenable_error_injections: false"));
}

#[test]
fn blank_seeds_are_reported_unless_another_key_names_some() {
    assert!(read("", &[("GROUP0_SEEDS", "")]).unwrap().missing.concat().starts_with("seeds is"));
    let nested = ["seed_provider: [{parameters: [{seeds: ''}]}]", "seed_provider:"];
    for file in ["seeds: ''", "seeds: ' , '", "seeds: []", "seeds:", "seeds: ['']"]
        .into_iter()
        .chain(nested)
    {
        assert!(read(file, &[]).expect(file).missing.concat().starts_with("seeds is"), "{file}");
        assert!(read(file, &[("GROUP0_SEEDS", "a")]).expect(file).missing.is_empty(), "{file}");
    }
    for file in ["", "seeds: ''\nseed_provider: [{parameters: [{seeds: a}]}]"] {
        assert!(read(file, &[]).expect(file).missing.is_empty(), "{file}");
    }
}
