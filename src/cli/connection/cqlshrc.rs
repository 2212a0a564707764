//! Reads the settings of cqlsh that say how to reach a node: login, host, port and certificates.

use super::files::{read_text, unreadable};
use crate::{
    client::{cql::Login, tls::Checks},
    error::Error,
};
use configparser::ini::Ini;
use std::{
    env,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
};

/// The settings in a cqlshrc.
#[derive(Default)]
pub(super) struct Cqlshrc {
    pub login: Option<Login>,
    pub host: Option<String>,
    pub port: Option<u16>,
    /// `None` if the file does not ask for TLS.
    pub tls: Option<Ssl>,
}

/// The sections `ssl` and `certfiles`.
#[derive(Default)]
pub(super) struct Ssl {
    pub trusted: Vec<PathBuf>,
    pub identity: Option<(PathBuf, PathBuf)>,
    pub checks: Checks,
}

/// Returns the cqlshrc that cqlsh reads by default, or else its credentials, if either exists.
pub(super) fn default_path() -> Option<PathBuf> {
    let folder = env::home_dir()?.join(".cassandra");
    // The credentials have no section of a cqlshrc, so they can stand in for an empty one.
    ["cqlshrc", "credentials"].map(|name| folder.join(name)).into_iter().find(|path| path.exists())
}

impl Cqlshrc {
    pub fn read(path: &Path) -> Result<Self, Error> {
        let file = parse(path)?;
        let get = |section, key| file.get(section, key).filter(|value| !value.is_empty());
        let flag = |section, key| {
            file.getboolcoerce(section, key).map_err(|_| {
                unreadable(path, &format!("{key} in [{section}] must be true or false"))
            })
        };
        let port = get("connection", "port").map(|port| port.parse());
        let port = port.transpose().map_err(|_| unreadable(path, "port must be a number"))?;
        let others = file.get_map_ref().get("certfiles").into_iter().flat_map(|it| it.values());
        let trusted = get("ssl", "certfile").into_iter().chain(others.flatten().cloned());
        let trusted: Vec<_> = trusted.map(|text| expanded(&text)).collect();
        let checks = match (flag("ssl", "validate")?, flag("ssl", "check_hostname")?) {
            (Some(false), _) => Checks::None,
            (_, Some(false)) => Checks::WithoutName,
            _ => Checks::All,
        };
        // People who start cqlsh with --ssl have the certificates in the file, but no `ssl = true`.
        let has_tls = !trusted.is_empty() || checks == Checks::None;
        let identity = get("ssl", "usercert").zip(get("ssl", "userkey"));
        let identity = identity.map(|(cert, key)| (expanded(&cert), expanded(&key)));
        let tls = Ssl { trusted, identity, checks };
        let tls = flag("connection", "ssl")?.unwrap_or(has_tls).then_some(tls);
        let named = get("authentication", "credentials").map(|it| expanded(&it));
        let credentials = named.unwrap_or_else(|| path.with_file_name("credentials"));
        let host = get("connection", "hostname");
        Ok(Self { login: login(&file, &credentials)?, host, port, tls })
    }
}

fn parse(path: &Path) -> Result<Ini, Error> {
    let mut file = Ini::new();
    // A password may contain # and ;, which begin a comment only at the start of a line.
    file.set_inline_comment_symbols(Some(&[]));
    // The parser's own message would show the line, which may have a password.
    let parsed = file.read(read_text(path)?);
    parsed.map_err(|_| {
        unreadable(path, "it is not an INI file with [sections] and key = value lines")
    })?;
    Ok(file)
}

/// Returns the login that cqlsh 6.0 would use. Role and password may come from different places.
fn login(cqlshrc: &Ini, credentials: &Path) -> Result<Option<Login>, Error> {
    let merged = |credentials: &Ini| {
        // The first place with a key wins. Each lists the keys in which `%%` stands for `%`.
        let places = [
            (credentials, "plain_text_auth", &["username"][..]),
            (cqlshrc, "authentication", &["username"]),
            (credentials, "PlainTextAuthProvider", &[]),
            (cqlshrc, "auth_provider", &["username", "password"]),
        ];
        let get = |key| {
            places.iter().find_map(|(file, section, escaped)| {
                let value = file.get(section, key).filter(|value| !value.is_empty())?;
                Some(if escaped.contains(&key) { value.replace("%%", "%") } else { value })
            })
        };
        Some(Login { user: get("username")?, password: get("password")?, is_only_for_pods: false })
    };
    match (credentials.metadata(), merged(&Ini::new())) {
        // cqlsh skips credentials that other users can read. Here they are the last resort.
        (Ok(file), Some(own)) if file.mode() & 0o044 != 0 => Ok(Some(own)),
        (Ok(_), _) => Ok(merged(&parse(credentials)?)),
        (Err(_), own) => Ok(own),
    }
}

fn expanded(path: &str) -> PathBuf {
    let in_home = path.strip_prefix("~/").zip(env::home_dir());
    in_home.map_or_else(|| path.into(), |(rest, home)| home.join(rest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{fs, os::unix::fs::PermissionsExt as _};

    #[test]
    fn a_file_is_read_as_cqlsh_reads_it() {
        let folder = tempfile::tempdir().unwrap();
        let read = |text: &str| {
            fs::write(folder.path().join("cqlshrc"), text).unwrap();
            Cqlshrc::read(&folder.path().join("cqlshrc"))
        };
        let text = "\u{feff}; mine\r\n[authentication]\r\nusername = ops\r\npassword: a#b;c=d\r\n\
                    [connection]\r\nport = 9142\r\n[ssl]\r\ncertfile = /ca.pem\r\n";
        let Cqlshrc { login, port, tls, .. } = read(text).unwrap();
        let (login, tls) = (login.unwrap(), tls.unwrap());
        assert_eq!(
            (login.user.as_str(), login.password.as_str(), port),
            ("ops", "a#b;c=d", Some(9142))
        );
        assert_eq!((tls.trusted, tls.checks), (vec!["/ca.pem".into()], Checks::All));
        let declined = read("[ssl]\ncertfile = a\ncheck_hostname = false").unwrap();
        assert_eq!(declined.tls.unwrap().checks, Checks::WithoutName);
        assert!(read("[connection]\nssl = false\n[ssl]\ncertfile = a").unwrap().tls.is_none());
        assert_eq!(read("[ssl]\nvalidate = false").unwrap().tls.unwrap().checks, Checks::None);
        assert_eq!(read("[connection]\rport = 7\r").unwrap().port, Some(7));
        assert!(read("[connection]\nport = x").is_err());
    }

    #[test]
    fn role_and_password_are_merged_as_cqlsh_merges_them() {
        let own = "[authentication]\nusername = a\npassword = b%%";
        for (cqlshrc, credentials, mode, expected) in [
            ("", "[plain_text_auth]\nusername = c\npassword = d", 0o600, "c d"),
            ("", "[PlainTextAuthProvider]\nusername = c\npassword = d", 0o644, "c d"),
            ("[auth_provider]\nusername = a\npassword = b%%", "", 0o600, "a b%"),
            (
                "[auth_provider]\nusername = a\npassword = b",
                "[PlainTextAuthProvider]\npassword = d",
                0o600,
                "a d",
            ),
            (own, "[plain_text_auth]\npassword = d", 0o600, "a d"),
            (own, "[plain_text_auth]\npassword = d", 0o644, "a b%%"),
            (own, "[PlainTextAuthProvider]\nusername = c\npassword = d", 0o600, "a b%%"),
            (&format!("{own}\ncredentials = /missing"), "", 0o600, "a b%%"),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let [first, second] = ["cqlshrc", "credentials"].map(|name| folder.path().join(name));
            fs::write(&first, cqlshrc).and_then(|()| fs::write(&second, credentials)).unwrap();
            fs::set_permissions(&second, fs::Permissions::from_mode(mode)).unwrap();
            let Login { user, password, .. } = Cqlshrc::read(&first).unwrap().login.unwrap();
            assert_eq!(format!("{user} {password}"), expected, "{cqlshrc} with {credentials}");
        }
    }
}
