//! Turns the options of `check` and `recovery-plan` into the settings of connections, and keeps what
//! a printed `cqlsh` command needs to connect in the same way.

use super::{
    args::{CQL_PORT, CheckArguments},
    cqlshrc::{Cqlshrc, Ssl},
    files::{read, read_text, unreadable},
};
use crate::{
    client::{
        cql::Login,
        scylla::ask::Access,
        tls::{Checks, Options, Pem, Tls},
    },
    error::Error,
};
use std::path::{Path, PathBuf};

/// How the nodes are reached.
pub(crate) struct Settings {
    pub access: Access,
    /// The cqlshrc that was read.
    pub cqlshrc: Option<PathBuf>,
    /// The role, unless a printed command takes it from the cqlshrc.
    pub user: Option<String>,
    /// The files of the options `--cert` and `--key`.
    pub identity: Option<(PathBuf, PathBuf)>,
    /// Whether the client has a certificate, by these options or by the cqlshrc.
    pub has_identity: bool,
    /// The file of the option `--ca`.
    pub ca: Option<PathBuf>,
}

impl Settings {
    /// Returns the settings for connections that no option has described.
    pub fn of(access: Access) -> Self {
        let user = access.login.as_ref().map(|login| login.user.clone());
        Self { access, cqlshrc: None, user, identity: None, has_identity: false, ca: None }
    }

    /// Reads the files that the options name. The options win over the cqlshrc.
    pub fn new(arguments: &CheckArguments, cqlshrc: Option<&Path>) -> Result<Self, Error> {
        let has_hosts = arguments.namespace.is_none() && arguments.from.is_none();
        if has_hosts && arguments.hosts.iter().all(|it| it.name.is_empty()) {
            return Err(Error::mistake(
                "give the address of a node with --hosts, a --context that has hosts, a \
                 --namespace, or saved facts with --from",
            ));
        }
        let file = cqlshrc.map(Cqlshrc::read).transpose()?.unwrap_or_default();
        let password = arguments.password_file.as_deref().map(read_secret).transpose()?;
        let login = arguments.user.clone().zip(password);
        let login = login
            .map(|(user, password)| Login { user, password, is_only_for_pods: false })
            .or(file.login);
        let ssl = ssl(arguments, file.tls);
        let tls = ssl.as_ref().map(|ssl| tls(arguments, ssl)).transpose()?;
        let cql_port = file.port.filter(|_| arguments.cql_port == CQL_PORT);
        let cql_port = cql_port.unwrap_or(arguments.cql_port);
        let (api_port, limit) = (arguments.api_port, arguments.timeout);
        let identity = arguments.cert.clone().zip(arguments.key.clone());
        // A printed command with these files has a cqlshrc of its own.
        let user = login.as_ref().filter(|_| arguments.user.is_some() || identity.is_some());
        Ok(Self {
            user: user.map(|login| login.user.clone()),
            access: Access { login, tls, cql_port, api_port, limit },
            cqlshrc: cqlshrc.map(Path::to_owned),
            identity,
            has_identity: ssl.is_some_and(|ssl| ssl.identity.is_some()),
            ca: arguments.ca.clone(),
        })
    }
}

fn ssl(arguments: &CheckArguments, of_file: Option<Ssl>) -> Option<Ssl> {
    let mut ssl = match (&arguments.ca, of_file) {
        (None, of_file) => of_file?,
        (Some(ca), of_file) => {
            Ssl { trusted: vec![ca.clone()], checks: Checks::All, ..of_file.unwrap_or_default() }
        }
    };
    ssl.identity = arguments.cert.clone().zip(arguments.key.clone()).or(ssl.identity);
    if arguments.server_name.is_some() {
        ssl.checks = Checks::All;
    } else if arguments.skip_name_check && ssl.checks == Checks::All {
        ssl.checks = Checks::WithoutName;
    }
    Some(ssl)
}

fn tls(arguments: &CheckArguments, ssl: &Ssl) -> Result<Tls, Error> {
    let trusted: Vec<_> = ssl.trusted.iter().map(|it| read_text(it)).collect::<Result<_, _>>()?;
    let identity = ssl.identity.as_ref().map(|(cert, key)| Ok((read(cert)?, read(key)?)));
    let identity = identity.transpose()?;
    let passphrase = arguments.key_password_file.as_deref().map(read_secret).transpose()?;
    let names: Vec<_> = arguments.hosts.iter().map(|host| host.name.clone()).collect();
    let options = Options {
        server_name: arguments.server_name.as_deref(),
        other_names: &names,
        checks: ssl.checks,
        passphrase: passphrase.as_deref(),
    };
    let identity = identity.as_ref().map(|(cert, key)| (cert.as_slice(), key.as_slice()));
    Tls::with(&Pem { ca: trusted.join("\n").as_bytes(), identity }, options)
        .map_err(|why| Error::mistake(why.to_string()))
}

/// Reads a password from the first line of a file that is not empty. Blanks belong to it.
fn read_secret(path: &Path) -> Result<String, Error> {
    let secret = read_text(path)?.lines().find(|line| !line.trim().is_empty()).map(str::to_owned);
    secret.ok_or_else(|| unreadable(path, "is empty; write the password into it"))
}
