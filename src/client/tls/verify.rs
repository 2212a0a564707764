//! Judges the certificate of a node. rustls accepts only what the public web accepts. The
//! certificates of private clusters are also:
//!
//! - of X.509 version 1, as the steps in ScyllaDB's manual make them,
//! - signed by themselves, and given as the CA,
//! - named in CN only.
//!
//! OpenSSL accepts all three, and so does this module. It still checks signature, dates and name.

use super::{Checks, error::PemError};
use std::{net::IpAddr, sync::Arc};
use tokio_rustls::rustls::{
    CertificateError, DigitallySignedStruct, Error, OtherError, RootCertStore, SignatureScheme,
    client::{
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor,
    },
    crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key},
    pki_types::{
        CertificateDer, ServerName, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer,
        UnixTime,
    },
    server::ParsedCertificate,
};
use webpki::RawPublicKeyEntity;
use x509_parser::{
    certificate::X509Certificate, extensions::GeneralName, parse_x509_certificate, time::ASN1Time,
    x509::X509Version,
};

/// The most names of a certificate that a message lists.
const NAMES_SHOWN: usize = 5;

/// The certificates that the user trusts.
#[derive(Debug)]
pub(super) struct Trust {
    certificates: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
    checks: Checks,
}

/// Accepts a certificate that is trusted and has one of `names`.
#[derive(Debug)]
pub(super) struct Verifier {
    trust: Arc<Trust>,
    names: Vec<ServerName<'static>>,
}

/// A message for people, with its remedy.
#[derive(Debug, thiserror::Error)]
#[error("the server's certificate {0}")]
struct Flaw(String);

fn flaw(text: impl Into<String>) -> Error {
    CertificateError::Other(OtherError(Arc::new(Flaw(text.into())))).into()
}

fn parse<'a>(certificate: &'a CertificateDer<'_>) -> Result<X509Certificate<'a>, Error> {
    let parsed = parse_x509_certificate(certificate);
    parsed.map(|(_, it)| it).map_err(|error| flaw(format!("cannot be parsed: {error}")))
}

/// Whether the key of `signer` has made this signature with one of the algorithms.
fn has_signed(
    signer: &X509Certificate<'_>,
    algorithms: &[&dyn SignatureVerificationAlgorithm],
    message: &[u8],
    signature: &[u8],
) -> bool {
    let key = SubjectPublicKeyInfoDer::from(signer.public_key().raw);
    RawPublicKeyEntity::try_from(&key).is_ok_and(|key| {
        algorithms.iter().any(|it| key.verify_signature(*it, message, signature).is_ok())
    })
}

/// Whether a CA limits the names that it may certify. Only rustls applies such limits.
fn limits_names(certificate: &X509Certificate<'_>) -> bool {
    !matches!(certificate.name_constraints(), Ok(None))
}

impl Trust {
    pub fn new(
        certificates: Vec<CertificateDer<'static>>,
        algorithms: WebPkiSupportedAlgorithms,
        checks: Checks,
    ) -> Result<Self, PemError> {
        let mut roots = RootCertStore::empty();
        for certificate in &certificates {
            roots.add(certificate.clone()).map_err(PemError::NoAnchor)?;
        }
        Ok(Self { certificates, roots, algorithms, checks })
    }

    fn parsed(&self) -> impl Iterator<Item = X509Certificate<'_>> {
        self.certificates.iter().filter_map(|certificate| parse(certificate).ok())
    }

    /// Checks that the certificate is trusted itself, or that a trusted one has issued it.
    fn check_issuer(
        &self,
        der: &CertificateDer<'_>,
        own: &X509Certificate<'_>,
        chain: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        let untrusted = || {
            flaw(format!(
                "is not issued by the given CA, but by {}; specify that CA, or the certificate \
                 itself if it is self-signed",
                crate::text::shortened(&own.issuer().to_string(), 200)
            ))
        };
        if self.certificates.contains(der) {
            return Ok(());
        }
        if own.version() == X509Version::V1 {
            let may_issue = |ca: &X509Certificate<'_>| {
                let is_leaf =
                    ca.basic_constraints().map_or(true, |it| it.is_some_and(|it| !it.value.ca));
                ca.subject() == own.issuer() && !is_leaf && !limits_names(ca)
            };
            let (message, signature) = (own.tbs_certificate.as_ref(), &own.signature_value.data);
            let mut issuers = self.parsed().filter(may_issue);
            let is_issued =
                issuers.any(|ca| has_signed(&ca, self.algorithms.all, message, signature));
            return if is_issued { Ok(()) } else { Err(untrusted()) };
        }
        let (roots, all) = (&self.roots, self.algorithms.all);
        let parsed = ParsedCertificate::try_from(der)?;
        verify_server_cert_signed_by_trust_anchor(&parsed, roots, chain, now, all).map_err(
            |error| match error {
                Error::InvalidCertificate(CertificateError::UnknownIssuer) => untrusted(),
                _ if own.is_ca() => flaw("is that of a CA; give this very certificate as the CA"),
                other => other,
            },
        )
    }
}

fn check_dates(own: &X509Certificate<'_>, now: UnixTime) -> Result<(), Error> {
    let (validity, seconds) = (own.validity(), now.as_secs().try_into().unwrap_or(i64::MAX));
    if seconds > validity.not_after.timestamp() {
        return Err(flaw(format!("expired on {}; renew it", validity.not_after)));
    }
    if seconds < validity.not_before.timestamp() {
        let now = ASN1Time::from_timestamp(seconds).map_or_default(|it| it.to_string());
        let from = validity.not_before;
        return Err(flaw(format!(
            "is valid only from {from}, but this computer's clock says {now}"
        )));
    }
    Ok(())
}

/// Returns the DNS names and addresses of a certificate. The common name counts only if there is no
/// other name, and `may_use_cn` permits it.
fn names_in(own: &X509Certificate<'_>, may_use_cn: bool) -> Vec<String> {
    let other = own.subject_alternative_name().ok().flatten();
    let other = other.iter().flat_map(|names| &names.value.general_names);
    let names: Vec<_> = other
        .filter_map(|name| match name {
            GeneralName::DNSName(name) => Some((*name).to_owned()),
            GeneralName::IPAddress(bytes) => {
                let short = <[u8; 4]>::try_from(*bytes).map(IpAddr::from);
                Some(short.or(<[u8; 16]>::try_from(*bytes).map(IpAddr::from)).ok()?.to_string())
            }
            _ => None,
        })
        .collect();
    if !names.is_empty() || !may_use_cn {
        return names;
    }
    own.subject().iter_common_name().filter_map(|it| it.as_str().ok()).map(Into::into).collect()
}

/// Whether a name in a certificate covers this name. `*` stands for the first label.
fn covers(presented: &str, wanted: &ServerName<'_>) -> bool {
    match wanted {
        ServerName::DnsName(name) => {
            let name = name.as_ref().trim_end_matches('.');
            let parents = presented.strip_prefix("*.").zip(name.split_once('.'));
            presented.eq_ignore_ascii_case(name)
                || parents.is_some_and(|(parent, (_, own))| parent.eq_ignore_ascii_case(own))
        }
        ServerName::IpAddress(address) => presented.parse() == Ok(IpAddr::from(*address)),
        _ => false,
    }
}

/// Returns a verifier for a server with this name, if one of the trusted certificates could be its own.
pub(crate) fn verifier_of_own_certificate(
    trusted: &[Vec<u8>],
    name: &ServerName<'static>,
) -> Option<Arc<dyn ServerCertVerifier>> {
    let certificates = trusted.iter().cloned().map(CertificateDer::from).collect();
    let algorithms = group0_api::tls::provider().signature_verification_algorithms;
    let trust = Trust::new(certificates, algorithms, Checks::All).ok()?;

    let has_name =
        |own: X509Certificate<'_>| names_in(&own, false).iter().any(|it| covers(it, name));
    if !trust.parsed().any(has_name) {
        return None;
    }
    Some(Arc::new(Verifier::new(Arc::new(trust), vec![name.clone()])))
}

impl Verifier {
    pub const fn new(trust: Arc<Trust>, names: Vec<ServerName<'static>>) -> Self {
        Self { trust, names }
    }

    fn check_name(&self, own: &X509Certificate<'_>, may_use_cn: bool) -> Result<(), Error> {
        let presented = names_in(own, may_use_cn);
        if self.names.iter().any(|name| presented.iter().any(|it| covers(it, name))) {
            return Ok(());
        }
        let shown = presented.iter().take(NAMES_SHOWN).map(|it| crate::text::shortened(it, 100));
        let has = match shown.collect::<Vec<_>>() {
            names if names.is_empty() => "has no name".into(),
            names => format!("is valid only for {}", names.join(", ")),
        };
        Err(flaw(format!(
            "{has}. Give each node by such a name in --hosts, or a name that all share with \
             --server-name (serverName in the Secret of spec.clusterRef.tlsSecretRef). To check the \
             issuer alone, give --skip-name-check (spec.clusterRef.scylla.skipNameCheck)"
        )))
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.trust.checks != Checks::None {
            let own = parse(certificate)?;
            check_dates(&own, now)?;
            self.trust.check_issuer(certificate, &own, chain, now)?;
            if self.trust.checks == Checks::All {
                let mut issuers =
                    chain.iter().filter_map(|it| parse(it).ok()).chain(self.trust.parsed());
                self.check_name(&own, !issuers.any(|issuer| limits_names(&issuer)))?;
            }
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let mapping = self.trust.algorithms.mapping.iter();
        let mut fitting = mapping.filter(|(scheme, _)| *scheme == signed.scheme);
        let own = parse(certificate)?;
        if fitting.any(|(_, algorithms)| has_signed(&own, algorithms, message, signed.signature()))
        {
            Ok(HandshakeSignatureValid::assertion())
        } else {
            Err(CertificateError::BadSignature.into())
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let own = parse(certificate)?;
        let key = SubjectPublicKeyInfoDer::from(own.public_key().raw);
        verify_tls13_signature_with_raw_key(message, &key, signed, &self.trust.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.trust.algorithms.supported_schemes()
    }
}
