//! Connects to an API server that shows the very certificate which the kubeconfig trusts. kubectl accepts
//! that, but rustls refuses a certificate of a CA, and kube has no way to replace its verifier.

use crate::{client::tls, error::error_text};
use hyper_rustls::{FixedServerNameResolver, HttpsConnectorBuilder};
use hyper_timeout::TimeoutConnector;
use hyper_util::{client::legacy, rt::TokioExecutor};
use kube::{
    Client, Config,
    client::{Body, ConfigExt as _},
};
use tokio_rustls::rustls::pki_types::ServerName;
use tower::{BoxError, ServiceBuilder};

/// Returns kube's own client, unless a trusted certificate has the name of the server.
pub(super) fn client(config: Config) -> Result<Client, String> {
    match with_own_verifier(&config) {
        Ok(Some(client)) => Ok(client),
        Ok(None) => Client::try_from(config).map_err(|error| error_text(&error)),
        Err(error) => Err(error_text(&*error)),
    }
}

fn with_own_verifier(config: &Config) -> Result<Option<Client>, BoxError> {
    let host = config.tls_server_name.as_deref().or(config.cluster_url.host());
    let name =
        host.and_then(|host| ServerName::try_from(host.trim_matches(['[', ']']).to_owned()).ok());
    let (Some(name), Some(trusted), None) = (name, &config.root_cert, &config.proxy_url) else {
        return Ok(None);
    };
    let Some(verifier) = tls::verifier_of_own_certificate(trusted, &name) else { return Ok(None) };

    let mut settings = config.rustls_client_config()?;
    if !config.accept_invalid_certs {
        settings.dangerous().set_certificate_verifier(verifier);
    }
    let connector = HttpsConnectorBuilder::new()
        .with_tls_config(settings)
        .https_or_http()
        .with_server_name_resolver(FixedServerNameResolver::new(name))
        .enable_http1()
        .build();

    let mut connector = TimeoutConnector::new(connector);
    connector.set_connect_timeout(config.connect_timeout);
    connector.set_read_timeout(config.read_timeout);
    connector.set_write_timeout(config.write_timeout);
    connector.set_reset_reader_on_write(config.reset_reader_on_write);

    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from)
        .service(legacy::Client::builder(TokioExecutor::new()).build::<_, Body>(connector));
    Ok(Some(Client::new(service, &config.default_namespace)))
}
