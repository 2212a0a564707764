//! Tests handshakes with certificates that `openssl` makes, as users make them.

use super::*;
use crate::client::route::names_of;
use group0_types::text::{Encoding, encode};
use std::{fs, process::Command};
use tempfile::TempDir;
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        ServerConfig, SupportedProtocolVersion,
        sign::CertifiedKey,
        version::{TLS12, TLS13},
    },
};

const KEY: &str = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

/// A folder with the authorities `ca` and `other`, which have the same name.
struct Files(TempDir);

impl Files {
    fn new() -> Self {
        let files = Self(TempDir::new().unwrap());
        for name in ["ca", "other"] {
            files.self_signed(name, "authority");
        }
        files
    }

    fn run(&self, script: &str) {
        let output =
            Command::new("bash").args(["-ec", script]).current_dir(&self.0).output().unwrap();
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    }

    fn self_signed(&self, name: &str, common: &str) {
        self.run(&format!(
            "openssl req -x509 {KEY} -subj /CN={common} -keyout {name}.key -out {name}.crt"
        ));
    }

    /// Issues a certificate. Without extensions, OpenSSL 3.0 gives it version 1.
    fn issue(&self, name: &str, by: &str, common: &str, extensions: &str, days: i32) {
        let more = if extensions.is_empty() {
            String::new()
        } else {
            format!("-extfile <(echo '{extensions}')")
        };
        self.run(&format!(
            "openssl req -new {KEY} -subj /CN={common} -keyout {name}.key | openssl x509 -req \
             -CA {by}.crt -CAkey {by}.key -CAcreateserial -days {days} {more} -out {name}.crt"
        ));
    }

    fn read(&self, name: &str) -> Vec<u8> {
        fs::read(self.0.path().join(name)).unwrap()
    }

    fn identity(&self, name: &str) -> CertifiedKey {
        let (certificate, key) =
            (self.read(&format!("{name}.crt")), self.read(&format!("{name}.key")));
        pem::identity(&certificate, &key, None).unwrap()
    }

    /// Connects to a node with these names, in both versions of TLS.
    async fn connect(
        &self,
        server: CertifiedKey,
        ca: &str,
        names: &[String],
        options: Options<'_>,
    ) -> Result<(), String> {
        let tls = Tls::with(&Pem { ca: &self.read(ca), identity: None }, options).unwrap();
        let attempt = async |version: &'static SupportedProtocolVersion| {
            let server = ServerConfig::builder_with_provider(group0_api::tls::provider())
                .with_protocol_versions(&[version])
                .unwrap()
                .with_no_client_auth()
                .with_cert_resolver(Arc::new(SingleCertAndKey::from(server.clone())));
            let (near, far) = tokio::io::duplex(1 << 16);
            let client = tls.handshake(Box::new(near), names, Duration::from_mins(1));
            tokio::join!(client, TlsAcceptor::from(Arc::new(server)).accept(far)).0.map(drop)
        };
        let (former, present) = (attempt(&TLS12).await, attempt(&TLS13).await);
        assert_eq!(former.is_ok(), present.is_ok(), "{former:?} {present:?}");
        present.map_err(|why| why.to_string())
    }
}

#[tokio::test]
async fn a_certificate_needs_one_name_of_the_pod_or_the_given_name() {
    let files = Files::new();
    let pod = serde_json::json!({
        "metadata": {"name": "db-0", "namespace": "prod"},
        "spec": {"subdomain": "db", "containers": []},
        "status": {"podIP": "10.0.0.7"},
    });
    let names = names_of(&serde_json::from_value(pod).unwrap());
    let connect = async |issued: &str, server_name: Option<&str>| {
        files.issue("db", "ca", "db-0", &format!("subjectAltName={issued}"), 1);
        let options = Options { server_name, ..Options::default() };
        files.connect(files.identity("db"), "ca.crt", &names, options).await
    };
    for name in ["DNS:db-0", "IP:10.0.0.7", "DNS:db-0.prod.svc", "DNS:*.db.prod.svc.cluster.local"]
    {
        assert_eq!(connect(name, None).await, Ok(()), "{name}");
        assert!(connect(name, Some("db.example")).await.is_err(), "{name}");
    }
    for name in ["DNS:db-1", "IP:10.0.0.8", "DNS:db-0.db.test.svc", "DNS:db.example"] {
        assert!(connect(name, None).await.unwrap_err().contains("--skip-name-check"), "{name}");
        assert_eq!(connect(name, name.split(':').nth(1)).await, Ok(()), "{name}");
    }
    assert!(connect("DNS:*.svc", None).await.is_err(), "a star stands for one label");
}

#[tokio::test]
async fn private_certificates_are_accepted_and_still_checked() {
    let files = Files::new();
    files.issue("first", "ca", "db.example", "", 1);
    files.issue("common", "ca", "db.example", "basicConstraints=CA:FALSE", 1);
    files.self_signed("own", "db.example");
    let (right, wrong) = (["db.example".to_owned()], ["10.0.0.1".to_owned()]);
    let strict = Options::default();
    let nameless = Options { checks: Checks::WithoutName, ..strict };
    for (name, ca) in [("first", "ca.crt"), ("common", "ca.crt"), ("own", "own.crt")] {
        let connect = |ca, names, options| files.connect(files.identity(name), ca, names, options);
        assert_eq!(connect(ca, &right, strict).await, Ok(()), "{name}");
        assert!(connect(ca, &wrong, strict).await.unwrap_err().contains("only for db.example"));
        assert_eq!(connect(ca, &wrong, nameless).await, Ok(()), "{name}");
        assert_eq!(connect(ca, &wrong, Options { other_names: &right, ..strict }).await, Ok(()));
        assert!(connect("other.crt", &right, nameless).await.is_err(), "{name}");
        let stolen = CertifiedKey { key: files.identity("other").key, ..files.identity(name) };
        assert!(files.connect(stolen, ca, &right, strict).await.is_err(), "{name}");
    }
    files.issue("expired", "ca", "db.example", "", -1);
    let expired = files.connect(files.identity("expired"), "ca.crt", &right, nameless).await;
    assert!(expired.unwrap_err().contains("expired on"));
}

#[test]
fn files_are_read_as_people_save_them() {
    let files = Files::new();
    files.issue("ops", "ca", "ops", "", 1);
    let [certificate, key] = ["ops.crt", "ops.key"].map(|name| files.read(name));
    for encoding in [Encoding::Utf8Marked, Encoding::Utf16Low] {
        let saved = |file| encode(&str::from_utf8(file).unwrap().replace('\n', " \r\n"), encoding);
        assert!(pem::identity(&saved(&certificate), &saved(&key), None).is_ok(), "{encoding:?}");
    }
    let why = |key: &str, passphrase| {
        pem::identity(&certificate, &files.read(key), passphrase).err().map(|why| why.to_string())
    };
    for cipher in ["aes-256-cbc", "des3"] {
        files.run(&format!(
            "openssl pkcs8 -topk8 -v2 {cipher} -in ops.key -passout pass:x -out locked"
        ));
        assert_eq!(why("locked", Some("x")), None, "{cipher}");
        assert!(why("locked", Some("y")).unwrap().contains("passphrase does not"), "{cipher}");
        assert!(why("locked", None).unwrap().contains("--key-password-file"), "{cipher}");
    }
    files.run("openssl ec -aes256 -in ops.key -passout pass:x -out former");
    assert!(why("former", Some("x")).unwrap().contains("former format"));
    assert!(why("ca.key", None).unwrap().contains("does not belong"));
}

/// Tries each combination, because there are few.
#[tokio::test]
async fn a_certificate_is_accepted_exactly_if_openssl_accepts_it() {
    let files = Files::new();
    files.issue("leaf", "ca", "leaf", "basicConstraints=CA:FALSE", 1);
    let forms = [
        ("db.shop.example", ""),
        ("other.example", ""),
        ("db.shop.example", "basicConstraints=CA:FALSE"),
        ("db.shop.example", "subjectAltName=DNS:other.example"),
        ("other.example", "subjectAltName=DNS:DB.shop.example"),
        ("other.example", "subjectAltName=DNS:*.shop.example"),
        ("other.example", "subjectAltName=DNS:*.example"),
        ("db.shop.example", "extendedKeyUsage=clientAuth"),
    ];
    let name = ["db.shop.example".to_owned()];
    let verify = "verify -CAfile ca.crt -purpose sslserver -verify_hostname db.shop.example db.crt";

    let mut accepted = 0;
    for (common, extensions) in forms {
        for (issuer, days) in [("ca", 1), ("ca", -1), ("other", 1), ("leaf", 1)] {
            files.issue("db", issuer, common, extensions, days);
            let theirs =
                Command::new("openssl").args(verify.split(' ')).current_dir(&files.0).output();
            let ours =
                files.connect(files.identity("db"), "ca.crt", &name, Options::default()).await;

            let case = format!("{common} {extensions}, by {issuer} for {days} days: {ours:?}");
            assert_eq!(ours.is_ok(), theirs.unwrap().status.success(), "{case}");
            accepted += usize::from(ours.is_ok());
        }
    }
    assert_eq!(accepted, 4);
}
