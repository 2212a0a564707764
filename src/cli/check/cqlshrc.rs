//! Reads the settings of cqlsh that say how to reach a node: login, port and certificates.

use super::files::{read_text, unreadable};
use crate::{
    dialect::scylla::client::{cql::Login, tls::Checks},
    model::error::Error,
};
use configparser::ini::Ini;
use std::{
    env,
    path::{Path, PathBuf},
};

/// The settings in a cqlshrc.
#[derive(Default)]
pub(super) struct Cqlshrc {
    pub login: Option<Login>,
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

/// Returns the file that cqlsh reads by default, if it exists.
pub(super) fn default_path() -> Option<PathBuf> {
    Some(env::home_dir()?.join(".cassandra/cqlshrc")).filter(|path| path.exists())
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
            (_, Some(true)) => Checks::All,
            _ => Checks::WithoutName,
        };
        // People who start cqlsh with --ssl have the certificates in the file, but no `ssl = true`.
        let has_tls = !trusted.is_empty() || checks == Checks::None;
        let identity = get("ssl", "usercert").zip(get("ssl", "userkey"));
        let identity = identity.map(|(cert, key)| (expanded(&cert), expanded(&key)));
        let tls = Ssl { trusted, identity, checks };
        let tls = flag("connection", "ssl")?.unwrap_or(has_tls).then_some(tls);
        let mut login = login_in(&file, "authentication");
        let beside = Some(path.with_file_name("credentials")).filter(|path| path.exists());
        if let Some(path) = get("authentication", "credentials").map(|it| expanded(&it)).or(beside)
        {
            login = login_in(&parse(&path)?, "PlainTextAuthProvider").or(login);
        }
        Ok(Self { login, port, tls })
    }
}

fn parse(path: &Path) -> Result<Ini, Error> {
    let mut file = Ini::new();
    // A password may contain # and ;, which begin a comment only at the start of a line.
    file.set_inline_comment_symbols(Some(&[]));
    // The parser's own message would show the line, which may have a password.
    let parsed = file.read(read_text(path)?);
    parsed.map_err(|_| unreadable(path, "it is no file of [sections] with key = value lines"))?;
    Ok(file)
}

fn login_in(file: &Ini, section: &str) -> Option<Login> {
    Some(Login { user: file.get(section, "username")?, password: file.get(section, "password")? })
}

fn expanded(path: &str) -> PathBuf {
    let in_home = path.strip_prefix("~/").zip(env::home_dir());
    in_home.map_or_else(|| path.into(), |(rest, home)| home.join(rest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn a_file_is_read_as_cqlsh_reads_it() {
        let folder = tempfile::tempdir().unwrap();
        let read = |text: &str| {
            fs::write(folder.path().join("cqlshrc"), text).unwrap();
            Cqlshrc::read(&folder.path().join("cqlshrc"))
        };
        let text = "\u{feff}; mine\r\n[authentication]\r\nusername = ops\r\npassword: a#b;c=d\r\n\
                    [connection]\r\nport = 9142\r\n[ssl]\r\ncertfile = /ca.pem\r\n";
        let Cqlshrc { login, port, tls } = read(text).unwrap();
        let (login, tls) = (login.unwrap(), tls.unwrap());
        assert_eq!(
            (login.user.as_str(), login.password.as_str(), port),
            ("ops", "a#b;c=d", Some(9142))
        );
        assert_eq!((tls.trusted, tls.checks), (vec!["/ca.pem".into()], Checks::WithoutName));
        assert!(read("[connection]\nssl = false\n[ssl]\ncertfile = a").unwrap().tls.is_none());
        assert_eq!(read("[ssl]\nvalidate = false").unwrap().tls.unwrap().checks, Checks::None);
        assert_eq!(read("[connection]\rport = 7\r").unwrap().port, Some(7));
        assert!(read("[connection]\nport = x").is_err());
        let credentials = "[PlainTextAuthProvider]\nusername = other\npassword = x";
        fs::write(folder.path().join("credentials"), credentials).unwrap();
        assert_eq!(read(text).unwrap().login.unwrap().user, "other");
    }
}
