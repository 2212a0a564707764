//! A TLS identity that is reloaded when its files change.
//!
//! The files are checked at each new connection, but at most once a second. [`Identity::follow`]
//! also checks them every 5 s. A check is three calls of `stat`; the files are read only if one of
//! them has changed. If the new files are invalid, the error is logged once, the previous
//! certificates stay in use, and the next check tries again.

use super::{
    error::{Part, TlsError},
    material::{Material, Pem},
};
use std::{
    fmt, fs, io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

/// New connections check the files at most this often.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The interval at which [`Identity::follow`] checks the files. It is short, so that a person who
/// replaces the files soon sees the result in the log.
const FOLLOW_EVERY: Duration = Duration::from_secs(5);

/// The PEM files of an identity.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Files {
    /// The certificate, followed by the intermediate certificates.
    pub certificate: PathBuf,
    /// Its private key.
    pub keyfile: PathBuf,
    /// The trusted authorities.
    pub truststore: PathBuf,
}

/// A certificate, its private key and the trusted authorities. Clones share the same identity and
/// its reloads.
#[derive(Clone)]
pub struct Identity {
    source: Arc<Source>,
}

enum Source {
    Memory(Material),
    Files(Files, Mutex<Held>),
}

struct Held {
    material: Material,
    /// Metadata of the files from which `material` was read. The metadata is recorded before the
    /// files are read. If a file changes during the read, the next check therefore notices the
    /// change.
    stamps: Stamps,
    checked_at: Instant,
    logged_error: Option<String>,
}

/// The file metadata that is compared to detect a changed file. For a symbolic link, it is the
/// metadata of the target. [`Stamps`] contains `None` for a file that cannot be accessed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Stamp {
    device: u64,
    inode: u64,
    size: u64,
    changed: (i64, i64),
    written: (i64, i64),
}

type Stamps = [Option<Stamp>; 3];

impl Identity {
    /// Reads an identity from files, which are checked for changes from now on.
    pub fn read(files: Files) -> Result<Self, TlsError> {
        let stamps = files.stamps();
        let held = Held {
            material: files.material()?,
            stamps,
            checked_at: Instant::now(),
            logged_error: None,
        };
        Ok(Self { source: Arc::new(Source::Files(files, Mutex::new(held))) })
    }

    /// Makes an identity from PEM in memory. It never changes.
    pub fn parse(pem: &Pem<'_>) -> Result<Self, TlsError> {
        Ok(Self { source: Arc::new(Source::Memory(Material::parse(pem)?)) })
    }

    /// Checks the certificate files every 5 s until the returned future is dropped, and reloads
    /// them after a change. Without this method, the files are checked only when a connection is
    /// opened. An invalid file would go unnoticed until then.
    pub async fn follow(&self) {
        let mut checks = tokio::time::interval(FOLLOW_EVERY);
        loop {
            checks.tick().await;
            self.material();
        }
    }

    /// The TLS configuration for a handshake that begins now.
    pub(super) fn material(&self) -> Material {
        self.material_at(Instant::now())
    }

    pub(super) fn material_at(&self, now: Instant) -> Material {
        match &*self.source {
            Source::Memory(material) => material.clone(),
            Source::Files(files, held) => {
                let mut held = held.lock().unwrap_or_else(PoisonError::into_inner);
                held.check(files, now);
                held.material.clone()
            }
        }
    }
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &*self.source {
            Source::Memory(_) => f.write_str("Identity(in memory)"),
            Source::Files(files, _) => f.debug_tuple("Identity").field(files).finish(),
        }
    }
}

impl Held {
    fn check(&mut self, files: &Files, now: Instant) {
        if now.saturating_duration_since(self.checked_at) < CHECK_EVERY {
            return;
        }
        self.checked_at = now;
        let stamps = files.stamps();
        if stamps != self.stamps {
            match files.material() {
                Ok(material) => self.replace(material, stamps, files),
                Err(error) => self.log_error(error.to_string()),
            }
        }
    }

    fn replace(&mut self, material: Material, stamps: Stamps, files: &Files) {
        (self.material, self.stamps, self.logged_error) = (material, stamps, None);
        tracing::info!(
            target: "tls", certificate = %files.certificate.display(),
            "certificates reloaded; new connections use them"
        );
    }

    fn log_error(&mut self, error: String) {
        if self.logged_error.as_ref() != Some(&error) {
            tracing::warn!(
                target: "tls", error,
                "the new certificates are invalid; still using the previous ones"
            );
            self.logged_error = Some(error);
        }
    }
}

impl Files {
    fn stamps(&self) -> Stamps {
        [&self.certificate, &self.keyfile, &self.truststore].map(|path| stamp(path).ok())
    }

    fn material(&self) -> Result<Material, TlsError> {
        let certificate = read(Part::Certificate, &self.certificate)?;
        let keyfile = read(Part::Keyfile, &self.keyfile)?;
        let truststore = read(Part::Truststore, &self.truststore)?;
        let pem = Pem { certificate: &certificate, keyfile: &keyfile, truststore: &truststore };
        Material::parse(&pem).map_err(|error| self.located(error))
    }

    fn located(&self, error: TlsError) -> TlsError {
        let path = match error.part {
            Part::Certificate => Some(&self.certificate),
            Part::Keyfile => Some(&self.keyfile),
            Part::Truststore => Some(&self.truststore),
            Part::ServerName => None,
        };
        TlsError { path: path.cloned(), ..error }
    }
}

fn read(part: Part, path: &Path) -> Result<Vec<u8>, TlsError> {
    let unreadable = |error: io::Error| TlsError {
        part,
        path: Some(path.to_owned()),
        cause: format!("cannot be read: {error}"),
    };
    crate::file::read(path, crate::file::SETTINGS_MAX).map_err(unreadable)
}

fn stamp(path: &Path) -> io::Result<Stamp> {
    let of = fs::metadata(path)?;
    Ok(Stamp {
        device: of.dev(),
        inode: of.ino(),
        size: of.size(),
        changed: (of.ctime(), of.ctime_nsec()),
        written: (of.mtime(), of.mtime_nsec()),
    })
}
