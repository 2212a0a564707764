//! Connects to the chosen API server, and finds the upgrade that a command refers to. If either
//! fails, the error says what to do.

use super::args::{Place, Target};
use crate::{
    crd::{Group0Upgrade, KIND},
    error::{Error, api_error_text},
    kubernetes::api::{
        kubeconfig::{self, Choice},
        server::ApiServer,
        upgrades::{self, Listed},
    },
    text::kubectl::Kubectl,
};
use hyper::Request;
use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use kube::{Api, Client, ResourceExt as _, api::PostParams};
use std::time::Duration;

/// How long a connection to the API server may take.
const CONNECT_MAX: Duration = Duration::from_secs(10);

/// A Kubernetes cluster, and one of its namespaces.
pub struct Cluster {
    /// The client.
    pub client: Client,
    /// The namespace.
    pub namespace: String,
    /// The options that have chosen it, which printed commands repeat.
    pub choice: Choice,
    /// Makes further clients of the same server and user.
    pub(super) api_server: ApiServer,
    /// The address of the API server, for messages.
    server: String,
}

impl Cluster {
    /// Connects with the chosen kubeconfig and context.
    pub async fn connect(place: &Place) -> Result<Self, Error> {
        let choice = place.choice();
        Kubectl { options: choice.words(), namespace: place.namespace.clone() }.choose();

        let chosen = ApiServer::chosen(&choice).await;
        let mut api_server = chosen.map_err(|why| kubeconfig::missing(&why))?;

        let config = &mut api_server.config;
        let server = config.cluster_url.to_string();
        let namespace = place.namespace.clone().unwrap_or_else(|| config.default_namespace.clone());
        config.connect_timeout = Some(CONNECT_MAX);

        let client = api_server.client().map_err(|why| unreachable(&server, &why))?;
        Ok(Self { client, namespace, choice, api_server, server })
    }

    /// The upgrades of the namespace.
    pub fn upgrades(&self) -> Api<Group0Upgrade> {
        Api::namespaced(self.client.clone(), &self.namespace)
    }

    /// The name by which the API server knows the user. `None` if it does not tell, as before
    /// Kubernetes 1.28.
    pub async fn user(&self) -> Option<String> {
        let reviews = Api::<SelfSubjectReview>::all(self.client.clone());
        let review = reviews.create(&PostParams::default(), &SelfSubjectReview::default()).await;
        review.ok()?.status?.user_info?.username
    }

    /// Returns the upgrade with this name. Without a name, returns the only upgrade of the
    /// namespace.
    pub async fn find(&self, target: &Target) -> Result<Group0Upgrade, Error> {
        if let Some(name) = &target.name {
            return self.upgrades().get(name).await.map_err(|error| self.failure(&error));
        }
        self.only().await?.ok_or_else(|| {
            Error::mistake(format!(
                "the namespace {} has no {KIND}. Choose another namespace with -n. To list the \
                 upgrades of all namespaces, run: kubectl group0 status -A",
                self.namespace
            ))
        })
    }

    /// Returns the single upgrade in the namespace, or `None` if there is none. If there are
    /// several, returns an error that asks the user to name one.
    async fn only(&self) -> Result<Option<Group0Upgrade>, Error> {
        let found = upgrades::list(&self.client, Some(&self.namespace)).await;
        self.choose(found.map_err(|error| self.failure(&error))?)
    }

    /// The same as `only`, but a cluster that does not know the kind has no upgrade.
    pub async fn only_if_known(&self) -> Result<Option<Group0Upgrade>, Error> {
        match upgrades::list(&self.client, Some(&self.namespace)).await {
            Ok(found) => self.choose(found),
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
            Err(error) => Err(self.failure(&error)),
        }
    }

    /// Reads the upgrade again. It must be the same object, not another one with its name.
    pub async fn reread(&self, object: &Group0Upgrade) -> Result<Group0Upgrade, Error> {
        let name = object.name_any();
        let found = self.upgrades().get_opt(&name).await.map_err(|error| self.failure(&error))?;
        found.filter(|found| found.uid() == object.uid()).ok_or_else(|| {
            Error::failure(format!("{name} was deleted meanwhile; nothing was changed"))
        })
    }

    /// Whether the API server has finished its start. Before that, it may deny permissions and objects.
    pub async fn is_ready(&self) -> bool {
        let Ok(request) = Request::get("/readyz").body(Vec::new()) else { return false };

        match self.client.request_text(request).await {
            Ok(_) => true,
            // A proxy may pass only the paths of resources.
            Err(kube::Error::Api(status)) => matches!(status.code, 403 | 404),
            Err(_) => false,
        }
    }

    fn choose(&self, mut found: Vec<Listed>) -> Result<Option<Group0Upgrade>, Error> {
        if found.len() > 1 {
            let names: Vec<_> = found.iter().map(|listed| listed.name.as_str()).collect();
            return Err(Error::mistake(format!(
                "the namespace {} has several {KIND}s, so name one: {}",
                self.namespace,
                names.join(", ")
            )));
        }
        found.pop().map(|listed| listed.object.map_err(Error::failure)).transpose()
    }

    /// Describes a failed request for people.
    pub fn failure(&self, error: &kube::Error) -> Error {
        if let kube::Error::SerdeError(cause) = error {
            return Error::failure(format!(
                "an object of the API server {} cannot be read: {cause}. For a {KIND}, `kubectl \
                 describe` names the field",
                self.server
            ));
        }

        let kube::Error::Api(status) = error else {
            return unreachable(&self.server, &api_error_text(error));
        };
        let object = status.details.as_ref().map(|details| details.name.as_str());
        match (status.code, object.filter(|name| !name.is_empty())) {
            (401, _) => Error::outage(format!(
                "the API server {} does not accept your credentials: log in again, or choose \
                 another context with --context",
                self.server
            )),
            (403, _) => Error::failure(format!(
                "you lack an RBAC permission: {}; ask an administrator of the cluster for it",
                status.message.trim_end_matches('.')
            )),
            (404, Some(name)) => Error::mistake(format!(
                "the namespace {} has no {KIND} named {name}; to list the upgrades of all \
                 namespaces, run: kubectl group0 status -A",
                self.namespace
            )),
            (404, None) => Error::failure(format!(
                "the cluster at {} does not know the kind {KIND}: install the chart \
                 group0-operator, or choose another context with --context",
                self.server
            )),
            (429 | 500.., _) => Error::outage(format!(
                "the API server {} does not serve now: {}",
                self.server,
                api_error_text(error)
            )),
            _ => Error::failure(format!(
                "the API server {} refuses: {}",
                self.server,
                api_error_text(error)
            )),
        }
    }
}

impl Place {
    /// Returns the options that choose the API server and the user.
    pub(super) fn choice(&self) -> Choice {
        Choice {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            user: self.as_user.clone(),
            groups: self.as_groups.clone(),
        }
    }
}

fn unreachable(server: &str, why: &str) -> Error {
    Error::outage(format!(
        "the API server {server} cannot be reached: {why}. Check the network, or choose another \
         context with --context"
    ))
}
