//! The certificate of one replica. It signs itself, and is added to `caBundle` of the webhook's configuration. Its key
//! never leaves the process, so there is no Secret, and no authority to renew.

use crate::{
    model::{error::api_error_text, unique},
    platform::kubernetes::FIELD_MANAGER,
};
use hyper::Uri;
use k8s_openapi::{
    ByteString,
    api::admissionregistration::v1::{ValidatingWebhookConfiguration, WebhookClientConfig},
    jiff::Timestamp,
};
use kube::{Api, api::PostParams};
use rcgen::{CertificateParams, DnType, KeyPair};
use std::{error::Error, sync::Arc, time::Duration};
use tokio_rustls::{
    TlsAcceptor,
    rustls::{ServerConfig, crypto::ring, pki_types::PrivatePkcs8KeyDer},
};

const DAY: Duration = Duration::from_hours(24);
const VALID_DAYS: u32 = 90;
const RENEW_AFTER_DAYS: u32 = 30;
/// The bundle keeps so many certificates. A replica whose own is pushed out adds it again.
const BUNDLE_MAX: usize = 32;
const PEM_END: &str = "-----END CERTIFICATE-----\n";

#[derive(Clone)]
pub(super) struct Certificate {
    host: String,
    made_at: Timestamp,
    pem: String,
    pub acceptor: TlsAcceptor,
}

impl Certificate {
    fn new(host: &str, now: Timestamp) -> Result<Self, Box<dyn Error>> {
        let (key, mut wanted) = (KeyPair::generate()?, CertificateParams::new([host.to_owned()])?);
        wanted.distinguished_name.push(DnType::CommonName, format!("group0 {}", unique::id()));
        let start = rcgen::date_time_ymd(1970, 1, 1) + now.as_duration().unsigned_abs();
        // The clock of the API server may be behind.
        (wanted.not_before, wanted.not_after) = (start - DAY, start + VALID_DAYS * DAY);
        let signed = wanted.self_signed(&key)?;
        let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(
                vec![signed.der().clone()],
                PrivatePkcs8KeyDer::from(key.serialize_der()).into(),
            )?;
        Ok(Self {
            host: host.into(),
            made_at: now,
            pem: signed.pem(),
            acceptor: Arc::new(config).into(),
        })
    }
}

fn host(config: &WebhookClientConfig) -> Option<String> {
    let of_url = || {
        Some(config.url.as_ref()?.parse::<Uri>().ok()?.host()?.trim_matches(['[', ']']).to_owned())
    };
    config.service.as_ref().map(|it| format!("{}.{}.svc", it.name, it.namespace)).or_else(of_url)
}

/// Renews `own` if that is due, and adds it to the bundle. Returns whether the bundle has changed.
fn update(
    own: &mut Option<Certificate>,
    config: &mut WebhookClientConfig,
    now: Timestamp,
) -> Result<bool, String> {
    let host = host(config).ok_or("its clientConfig names no host")?;
    let kept = own.take().filter(|it| {
        it.host == host && now.duration_since(it.made_at).unsigned_abs() < RENEW_AFTER_DAYS * DAY
    });
    let pem = &own
        .insert(kept.map_or_else(|| Certificate::new(&host, now), Ok).map_err(|it| it.to_string())?)
        .pem;
    let bundle = String::from_utf8_lossy(config.ca_bundle.as_ref().map_or(&[], |it| &it.0));
    if bundle.contains(pem) {
        return Ok(false);
    }
    let others = bundle.split_inclusive(PEM_END).filter(|it| it.ends_with(PEM_END));
    let all: String = [pem.as_str()].into_iter().chain(others).take(BUNDLE_MAX).collect();
    config.ca_bundle = Some(ByteString(all.into()));
    Ok(true)
}

#[derive(PartialEq, Eq)]
pub(super) enum Publication {
    /// The configuration had the certificate before, so the API server knows it by now.
    Trusted,
    Added,
    NoConfiguration,
}

pub(super) async fn publish(
    api: &Api<ValidatingWebhookConfiguration>,
    name: &str,
    own: &mut Option<Certificate>,
) -> Result<Publication, String> {
    let Some(mut stored) = api.get_opt(name).await.map_err(|it| api_error_text(&it))? else {
        return Ok(Publication::NoConfiguration);
    };
    let webhook =
        stored.webhooks.as_mut().and_then(|it| it.first_mut()).ok_or("it has no webhook")?;
    if !update(own, &mut webhook.client_config, Timestamp::now())? {
        return Ok(Publication::Trusted);
    }
    let parameters =
        PostParams { field_manager: Some(FIELD_MANAGER.into()), ..PostParams::default() };
    api.replace(name, &parameters, &stored).await.map_err(|it| api_error_text(&it))?;
    Ok(Publication::Added)
}

#[test]
fn a_certificate_is_renewed_long_before_its_end_and_its_predecessor_stays() {
    let mut config = WebhookClientConfig {
        url: Some("https://[::1]:8443/evictions".into()),
        ..Default::default()
    };
    let (mut own, start) = (None::<Certificate>, Timestamp::now());
    for day in (0..1200).step_by(10) {
        let (now, former) = (start + day * DAY, own.clone().map(|it| it.pem).unwrap_or_default());
        assert_eq!(update(&mut own, &mut config, now), Ok(day % 30 == 0));
        let bundle = String::from_utf8(config.ca_bundle.clone().unwrap().0).unwrap();
        assert!(bundle.contains(&former) && bundle.matches(PEM_END).count() <= BUNDLE_MAX);
        let (_, newest) = x509_parser::pem::parse_x509_pem(bundle.as_bytes()).unwrap();
        assert!(
            newest.parse_x509().unwrap().validity().not_after.timestamp()
                > (now + 60 * DAY).as_second()
        );
    }
}
