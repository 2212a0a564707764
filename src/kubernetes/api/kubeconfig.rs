//! Chooses the API server, the user and the proxy as kubectl does.

use super::kubeconfig_file;
use crate::{
    error::{Error, error_text},
    text::shell_word,
};
use hyper::Uri;
use hyper_util::client::proxy::matcher::Matcher;
use kube::{
    Config,
    config::{KubeConfigOptions, Kubeconfig},
};
use std::{
    env, fs,
    net::IpAddr,
    path::{Path, PathBuf},
};

/// The options that have the same meaning for kubectl.
#[derive(Clone, Debug, Default)]
pub struct Choice {
    pub kubeconfig: Option<PathBuf>,
    pub context: Option<String>,
    /// The user and the groups to act as.
    pub user: Option<String>,
    pub groups: Vec<String>,
}

impl Choice {
    /// Reads the kubeconfig. Of the files in `KUBECONFIG`, those that do not exist are skipped.
    pub fn file(&self) -> Result<Option<Kubeconfig>, String> {
        let listed = env::var_os("KUBECONFIG").filter(|list| !list.is_empty());
        let mut paths: Vec<_> = match listed {
            Some(list) => env::split_paths(&list).collect(),
            None => Vec::from_iter(env::home_dir().map(|home| home.join(".kube/config"))),
        };
        paths.retain(|path| path.exists());
        let paths = self.kubeconfig.clone().map_or(paths, |path| vec![path]);
        let mut all: Option<Kubeconfig> = None;
        for path in paths {
            let merged = kubeconfig_file::read(&path).and_then(|more| {
                all.take().unwrap_or_default().merge(more).map_err(|error| error_text(&error))
            });
            all = Some(merged.map_err(|error| format!("{}: {error}", path.display()))?);
        }
        Ok(all)
    }

    /// Returns the settings of the client. A pod without a kubeconfig uses its service account.
    pub async fn config(&self) -> Result<Config, String> {
        let is_used = |file: &Kubeconfig| self.context.is_some() || file.current_context.is_some();
        let mut config = match self.file()?.filter(is_used) {
            Some(file) => self.of_file(file).await?,
            None if self.context.is_some() => return Err("there is no kubeconfig".into()),
            None => Config::incluster().map_err(|_| {
                "there is no kubeconfig with a current context, and this is not a pod with a \
                 service account"
            })?,
        };
        if self.user.is_some() {
            config.auth_info.impersonate.clone_from(&self.user);
            config.auth_info.impersonate_groups = Some(self.groups.clone());
        }
        Ok(config)
    }

    async fn of_file(&self, mut file: Kubeconfig) -> Result<Config, String> {
        // kube 5 compares `NO_PROXY` with the address of the proxy instead of the server, and knows
        // no exception for loopback. It reads no proxy from the environment if the file names one,
        // so each cluster without a proxy gets one that stands for "not named".
        const NOT_NAMED: &str = "http://not-named.invalid/";
        let name = self.context.as_ref().or(file.current_context.as_ref());
        let context = file.contexts.iter().find(|context| Some(&context.name) == name);
        let name = context.and_then(|it| it.context.as_ref()).map(|it| it.cluster.clone());
        let cluster = file.clusters.iter_mut().find(|it| Some(&it.name) == name.as_ref());
        let cluster = cluster.and_then(|it| it.cluster.as_mut());
        let named = cluster.and_then(|it| it.proxy_url.replace(NOT_NAMED.into()));
        let options = KubeConfigOptions { context: self.context.clone(), ..Default::default() };
        let config = Config::from_custom_kubeconfig(file, &options).await;
        let mut config = config.map_err(|error| error_text(&error))?;
        let variable = |name: &str| env::var(name).ok().filter(|value| !value.is_empty());
        let proxy =
            named.filter(|it| !it.is_empty()).or_else(|| proxy(&config.cluster_url, variable));
        let proxy = proxy.map(|it| it.parse().map_err(|_| "the address of the proxy is not a URL"));
        config.proxy_url = proxy.transpose()?;

        // kube 5 would send the line break of this file. After the answer 401, it is read again.
        if let Some(path) = config.auth_info.token_file.take_if(|path| Path::new(path).exists()) {
            let token = fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))?;
            config.auth_info.token = Some(token.trim().into());
        }
        Ok(config)
    }

    /// Returns these options as words of a shell command, each with a blank before it.
    pub fn words(&self) -> String {
        let path = self.kubeconfig.as_ref().map(|path| path.to_string_lossy().into_owned());
        let options =
            [("kubeconfig", path), ("context", self.context.clone()), ("as", self.user.clone())];
        let groups = self.groups.iter().map(|group| ("as-group", Some(group.clone())));
        let word = |(name, value): (&str, Option<String>)| {
            Some(format!(" --{name}={}", shell_word(&value?)))
        };
        options.into_iter().chain(groups).filter_map(word).collect()
    }
}

/// Returns the proxy that the environment names for this server. As in kubectl, a server on this
/// machine's loopback is never reached through one.
fn proxy(server: &Uri, variable: impl Fn(&str) -> Option<String>) -> Option<String> {
    let either = |name: &str| variable(name).or_else(|| variable(&name.to_lowercase()));
    let is_secure = server.scheme_str() == Some("https");
    let proxy = either(if is_secure { "HTTPS_PROXY" } else { "HTTP_PROXY" })?;
    let host = server.host()?.trim_matches(['[', ']']);
    if host == "localhost" || host.parse::<IpAddr>().is_ok_and(|it| it.is_loopback()) {
        return None;
    }
    // An exception may name a port, which the matcher does not know.
    let port = format!(":{}", server.port_u16().unwrap_or(if is_secure { 443 } else { 80 }));
    let exceptions = either("NO_PROXY").unwrap_or_default();
    let exceptions: Vec<_> = exceptions.split(',').map(str::trim).collect();
    let plain = exceptions.iter().map(|it| it.trim_end_matches(&port).trim_start_matches("*."));
    let plain = plain.collect::<Vec<_>>().join(",");
    let matcher = Matcher::builder().all("http://proxy").no(plain).build_lossy();
    matcher.intercept(server).filter(|_| !exceptions.contains(&"*"))?;
    Some(match proxy.split_once("://") {
        None => format!("http://{proxy}"),
        Some(("socks5h", rest)) => format!("socks5://{rest}"),
        Some(_) => proxy,
    })
}

/// Returns the error for a user without usable settings.
pub fn missing(why: &str) -> Error {
    Error::mistake(format!(
        "no cluster is configured: {why}. Name a kubeconfig with --kubeconfig or KUBECONFIG. To \
         choose one of its contexts, use --context"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_environment_chooses_the_proxy_as_for_kubectl() {
        let chosen = |server: &str, exceptions: &str| {
            proxy(&server.parse().unwrap(), |name| match name {
                "https_proxy" => Some("proxy.example:3128".into()),
                "NO_PROXY" => Some(exceptions.into()),
                _ => None,
            })
        };
        for exceptions in ["", "proxy.example", "other.example", "k8s.example:443"] {
            let proxy = chosen("https://k8s.example:6443", exceptions);
            assert_eq!(proxy.as_deref(), Some("http://proxy.example:3128"), "{exceptions}");
        }
        for (server, exceptions) in [
            ("https://k8s.example:6443", "a, .example"),
            ("https://k8s.example:6443", "*.example"),
            ("https://k8s.example:6443", "k8s.example:6443"),
            ("https://192.0.2.7", "192.0.2.0/24"),
            ("https://192.0.2.7", "*"),
            ("https://127.0.0.1:6443", ""),
            ("http://k8s.example", ""),
        ] {
            assert_eq!(chosen(server, exceptions), None, "{server} {exceptions}");
        }
    }
}
