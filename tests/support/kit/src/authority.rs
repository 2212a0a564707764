//! Certificate authorities for tests, and the certificates that they issue. Test targets of other
//! packages include this file by its path.

use group0_api::tls::{Files, Pem};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use std::{fs, path::Path};

/// A certificate authority.
pub struct Authority {
    /// The authority's certificate as PEM, as a truststore contains it.
    pub certificate: String,
    issuer: Issuer<'static, KeyPair>,
}

/// A certificate, its private key, and the authorities that its owner trusts, all as PEM.
#[derive(Clone)]
pub struct Issued {
    /// The certificate.
    pub certificate: String,
    /// Its key.
    pub keyfile: String,
    /// Authorities.
    pub truststore: String,
}

impl Authority {
    /// Creates an authority with this common name.
    pub fn new(name: &str) -> Self {
        let mut params = CertificateParams::new([]).expect("no names are fine");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().expect("randomness");
        let certificate = params.self_signed(&key).expect("a certificate").pem();
        Self { certificate, issuer: Issuer::new(params, key) }
    }

    /// Issues a certificate for this DNS name. Its owner trusts only this authority.
    pub fn issue(&self, name: &str) -> Issued {
        self.sign(&CertificateParams::new([name.to_owned()]).expect("a DNS name"))
    }

    /// Issues a certificate as the chart does: the name is its common name, too.
    pub fn issue_as_chart(&self, name: &str) -> Issued {
        let mut params = CertificateParams::new([name.to_owned()]).expect("a DNS name");
        params.distinguished_name.push(DnType::CommonName, name);
        self.sign(&params)
    }

    /// Issues a certificate that expired in 2001.
    pub fn issue_expired(&self, name: &str) -> Issued {
        let mut params = CertificateParams::new([name.to_owned()]).expect("a DNS name");
        params.not_after = rcgen::date_time_ymd(2001, 1, 1);
        self.sign(&params)
    }

    fn sign(&self, params: &CertificateParams) -> Issued {
        let key = KeyPair::generate().expect("randomness");
        let certificate = params.signed_by(&key, &self.issuer).expect("a certificate").pem();
        Issued { certificate, keyfile: key.serialize_pem(), truststore: self.certificate.clone() }
    }
}

impl Issued {
    /// Returns the same certificate for an owner that trusts only `authority`.
    pub fn trusting(&self, authority: &Authority) -> Self {
        Self { truststore: authority.certificate.clone(), ..self.clone() }
    }

    /// As bytes.
    pub fn pem(&self) -> Pem<'_> {
        Pem {
            certificate: self.certificate.as_bytes(),
            keyfile: self.keyfile.as_bytes(),
            truststore: self.truststore.as_bytes(),
        }
    }

    /// Writes the three files to this folder and replaces existing ones.
    pub fn write(&self, folder: &Path) -> Files {
        fs::create_dir_all(folder).expect("the test's folder can be written");
        let write = |name: &str, text: &str| {
            fs::write(folder.join(name), text).expect("the test's folder can be written");
            folder.join(name)
        };
        Files {
            certificate: write("tls.crt", &self.certificate),
            keyfile: write("tls.key", &self.keyfile),
            truststore: write("ca.crt", &self.truststore),
        }
    }
}
