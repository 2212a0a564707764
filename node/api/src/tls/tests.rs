//! Tests how identities are read and reloaded, and handshakes between client and server.

use super::{Client, Files, Identity, Part, Pem, SERVER_NAME, Server, ServerName};
use futures::StreamExt as _;
use group0_testkit::authority::{Authority, Issued};
use std::{
    fs,
    net::SocketAddr,
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    io::AsyncWriteExt as _,
    net::{TcpListener, TcpStream},
    sync::mpsc,
};
use tonic::transport::Uri;
use tower::Service as _;

/// The test kit uses the library, whose types differ from those of this test build.
trait AsOurs {
    fn files(&self, folder: &Path) -> Files;
    fn as_pem(&self) -> Pem<'_>;
}

impl AsOurs for Issued {
    fn files(&self, folder: &Path) -> Files {
        let it = self.write(folder);
        Files { certificate: it.certificate, keyfile: it.keyfile, truststore: it.truststore }
    }

    fn as_pem(&self) -> Pem<'_> {
        let it = self.pem();
        Pem { certificate: it.certificate, keyfile: it.keyfile, truststore: it.truststore }
    }
}

fn node(authority: &Authority) -> Issued {
    authority.issue(SERVER_NAME)
}

#[test]
fn replaced_certificates_are_loaded_at_the_next_check() {
    let folder = tempfile::tempdir().expect("a folder");
    let authority = Authority::new("one");
    let identity = Identity::read(node(&authority).files(folder.path())).expect("good files");
    let (first, start) = (identity.material(), Instant::now());
    node(&authority).files(folder.path());
    let same = |at| Arc::ptr_eq(&identity.material_at(start + at).server, &first.server);
    assert!(same(Duration::from_millis(500)), "too early to look");
    assert!(!same(Duration::from_secs(2)));
}

/// Kubernetes updates the files of a mounted Secret by replacing a symbolic link to their folder.
/// The next check must notice that the files have changed.
#[test]
fn certificates_behind_a_replaced_symlink_are_reloaded() {
    let folder = tempfile::tempdir().expect("a folder");
    let (authority, path) = (Authority::new("one"), |name: &str| folder.path().join(name));
    let link = |to: &str| {
        std::os::unix::fs::symlink(path(to), path("next")).expect("a link");
        fs::rename(path("next"), path("data")).expect("a link replaces another");
    };
    for version in ["one", "two"] {
        node(&authority).files(&path(version));
    }
    link("one");
    let [certificate, keyfile, truststore] =
        ["tls.crt", "tls.key", "ca.crt"].map(|name| path("data").join(name));
    let identity = Identity::read(Files { certificate, keyfile, truststore }).expect("good files");
    let (first, start) = (identity.material(), Instant::now());
    link("two");
    assert!(!Arc::ptr_eq(
        &identity.material_at(start + Duration::from_secs(2)).server,
        &first.server
    ));
}

#[test]
fn invalid_certificates_do_not_replace_valid_ones() {
    let folder = tempfile::tempdir().expect("a folder");
    let authority = Authority::new("one");
    let files = node(&authority).files(folder.path());
    let identity = Identity::read(files.clone()).expect("good files");
    let (first, start) = (identity.material(), Instant::now());
    let at = |seconds| identity.material_at(start + Duration::from_secs(seconds));
    fs::write(&files.certificate, node(&authority).certificate).expect("written");
    assert!(Arc::ptr_eq(&at(2).server, &first.server), "the key is of the former certificate");
    fs::remove_file(&files.truststore).expect("removed");
    assert!(Arc::ptr_eq(&at(4).server, &first.server));
    node(&authority).files(folder.path());
    assert!(!Arc::ptr_eq(&at(6).server, &first.server));
}

#[test]
fn files_with_a_byte_order_mark_are_read() {
    let saved = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let Issued { certificate, keyfile, truststore } = node(&Authority::new("one"));
    let [certificate, keyfile, truststore] =
        [certificate, keyfile, truststore].map(|it| saved(&it));
    Identity::parse(&Issued { certificate, keyfile, truststore }.as_pem())
        .expect("as OpenSSL does");
}

#[test]
fn certificate_errors_name_the_part_and_the_file() {
    let folder = tempfile::tempdir().expect("a folder");
    let (authority, other) = (Authority::new("one"), Authority::new("two"));
    let good = node(&authority);
    let cases = [
        (
            Issued { certificate: "nothing".to_owned(), ..good.clone() },
            "certificate FOLDER/tls.crt: contains no certificate",
        ),
        (
            Issued { keyfile: String::new(), ..good.clone() },
            "keyfile FOLDER/tls.key: contains no PEM private key",
        ),
        (
            Issued {
                keyfile: good.keyfile.replace("PRIVATE", "ENCRYPTED PRIVATE"),
                ..good.clone()
            },
            "keyfile FOLDER/tls.key: is encrypted with a passphrase. Decrypt it: openssl pkey -in \
             FILE -out NEW_FILE",
        ),
        (
            Issued { keyfile: node(&other).keyfile, ..good.clone() },
            "keyfile FOLDER/tls.key: does not fit the certificate",
        ),
        (
            Issued { truststore: good.keyfile.clone(), ..good },
            "truststore FOLDER/ca.crt: contains no certificate",
        ),
    ];
    for (issued, expected) in cases {
        let error = Identity::read(issued.files(folder.path())).expect_err(expected);
        assert_eq!(
            error.to_string(),
            expected.replace("FOLDER", &folder.path().display().to_string())
        );
    }
    let missing = Files {
        keyfile: Path::new("/nowhere").to_owned(),
        ..node(&authority).files(folder.path())
    };
    let error = Identity::read(missing).expect_err("no key");
    assert_eq!((error.part, error.path.as_deref()), (Part::Keyfile, Some(Path::new("/nowhere"))));
    assert!(!format!("{:?}", Identity::parse(&node(&authority).as_pem())).contains("PRIVATE"));
}

/// Starts a server. The channel receives the address of each client that completed its handshake.
async fn serve(issued: &Issued) -> (SocketAddr, mpsc::UnboundedReceiver<SocketAddr>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("it listens");
    let server = Server::new(Identity::parse(&issued.as_pem()).expect("good certificates"));
    let (tell, taken) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        let mut incoming = std::pin::pin!(server.incoming(listener));
        while let Some(Ok(stream)) = incoming.next().await {
            if tell.send(stream.get_ref().0.peer_addr().expect("it is connected")).is_err() {
                return;
            }
        }
    });
    (address, taken)
}

/// Starts a server without TLS. It answers a TLS handshake with an HTTP error.
async fn serve_without_tls() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("it listens");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            stream.readable().await.expect("the client speaks first");
            stream.try_write(b"HTTP/1.1 400 Bad Request\r\n\r\n").expect("some bytes find room");
        }
    });
    address
}

async fn connect(issued: &Issued, name: &'static str, to: SocketAddr) -> Result<(), String> {
    let identity = Identity::parse(&issued.as_pem()).expect("good certificates");
    let client = Client::new(identity, ServerName::try_from(name).expect("a name"));
    let uri: Uri = format!("http://{to}").parse().expect("an address");
    client.connector().call(uri).await.map(drop).map_err(|error| error.to_string())
}

#[tokio::test]
async fn a_client_reports_why_the_handshake_failed() {
    let (authority, other) = (Authority::new("one"), Authority::new("two"));
    let (server, client) = (node(&authority), node(&authority));
    let (good, mut taken) = serve(&server).await;
    connect(&client, SERVER_NAME, good).await.expect("each trusts the other");
    assert!(taken.recv().await.is_some());
    let (expired, _) = serve(&authority.issue_expired(SERVER_NAME)).await;
    let plain = serve_without_tls().await;
    let cases = [
        (
            &client,
            "another",
            good,
            "the certificate of the other side is not accepted: certificate not valid for name \"another\"",
        ),
        (&client.trusting(&other), SERVER_NAME, good, "the truststore contains no authority"),
        (
            &client,
            SERVER_NAME,
            expired,
            "the certificate of the other side is not accepted: certificate expired",
        ),
        (&client, SERVER_NAME, plain, "the other side does not speak TLS"),
    ];
    for (client, name, to, expected) in cases {
        let error = connect(client, name, to).await.expect_err(expected);
        assert!(error.starts_with(&format!("TLS with {to}: {expected}")), "{error}");
    }
}

#[tokio::test]
async fn a_silent_connection_does_not_delay_others() {
    let authority = Authority::new("one");
    let (address, mut taken) = serve(&node(&authority)).await;
    let _silent = TcpStream::connect(address).await.expect("it listens");
    connect(&node(&authority), SERVER_NAME, address).await.expect("each trusts the other");
    assert!(taken.recv().await.is_some());
}

/// Clients that begin a handshake and do not continue must not delay an operator, however many they
/// are.
#[tokio::test]
async fn handshakes_that_clients_do_not_complete_delay_nobody() {
    let authority = Authority::new("one");
    let (address, mut taken) = serve(&node(&authority)).await;
    let mut unfinished = Vec::new();
    for _ in 0..1_100 {
        let mut stream = TcpStream::connect(address).await.expect("it listens");
        stream.write_all(&[22]).await.expect("written");
        unfinished.push(stream);
    }
    let begin = Instant::now();
    connect(&node(&authority), SERVER_NAME, address).await.expect("each trusts the other");
    assert!(taken.recv().await.is_some());
    assert!(begin.elapsed() < Duration::from_secs(2), "{:?}", begin.elapsed());
}
