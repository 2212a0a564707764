//! The certificate of one replica. It signs itself, and is added to `caBundle` of the webhook's
//! configuration. Its key never leaves the process, so there is no Secret, and no authority to
//! renew.

use crate::unique;
use hyper::Uri;
use k8s_openapi::{
    ByteString, api::admissionregistration::v1::WebhookClientConfig, jiff::Timestamp,
};
use rcgen::{CertificateParams, DnType, KeyPair};
use std::{error::Error, sync::Arc, time::Duration};
use tokio_rustls::{
    TlsAcceptor,
    rustls::{ServerConfig, pki_types::PrivatePkcs8KeyDer},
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
        let mut parameters = CertificateParams::new([host.to_owned()])?;
        parameters.distinguished_name.push(DnType::CommonName, format!("group0 {}", unique::id()));

        // The clock of the API server may be behind.
        let start = rcgen::date_time_ymd(1970, 1, 1) + now.as_duration().unsigned_abs();
        parameters.not_before = start - DAY;
        parameters.not_after = start + VALID_DAYS * DAY;

        let key = KeyPair::generate()?;
        let signed = parameters.self_signed(&key)?;
        let config = ServerConfig::builder_with_provider(group0_api::tls::provider())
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
    if let Some(service) = &config.service {
        return Some(format!("{}.{}.svc", service.name, service.namespace));
    }

    let url: Uri = config.url.as_ref()?.parse().ok()?;
    Some(url.host()?.trim_matches(['[', ']']).to_owned())
}

/// Renews the certificate if that is due, and adds it to the bundle. Returns whether the bundle has
/// changed.
pub(super) fn update(
    certificate: &mut Option<Certificate>,
    config: &mut WebhookClientConfig,
    now: Timestamp,
) -> Result<bool, String> {
    let host = host(config).ok_or("its clientConfig names no host")?;
    let is_current = |certificate: &Certificate| {
        let age = now.duration_since(certificate.made_at).unsigned_abs();
        certificate.host == host && age < RENEW_AFTER_DAYS * DAY
    };
    let current = match certificate.take() {
        Some(former) if is_current(&former) => former,
        _ => Certificate::new(&host, now).map_err(|error| error.to_string())?,
    };
    let pem = certificate.insert(current).pem.as_str();

    let bundle = match &config.ca_bundle {
        Some(ByteString(bytes)) => String::from_utf8_lossy(bytes),
        // No replica has added its certificate yet.
        None => "".into(),
    };
    if bundle.contains(pem) {
        return Ok(false);
    }

    let others = bundle.split_inclusive(PEM_END).filter(|entry| entry.ends_with(PEM_END));
    let bundle: String = [pem].into_iter().chain(others).take(BUNDLE_MAX).collect();
    config.ca_bundle = Some(ByteString(bundle.into()));
    Ok(true)
}

#[test]
fn a_certificate_is_renewed_long_before_its_end_and_its_predecessor_stays() {
    let mut config = WebhookClientConfig {
        url: Some("https://[::1]:8443/evictions".into()),
        ..Default::default()
    };
    let mut own = None::<Certificate>;
    let start = Timestamp::now();
    for day in (0..1200).step_by(10) {
        let now = start + day * DAY;
        let former = own.clone().map_or_default(|certificate| certificate.pem);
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
