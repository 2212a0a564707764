//! The token of an `AUTH_RESPONSE`, in the SASL mechanism PLAIN (RFC 4616).

use std::fmt;

/// The credentials that a client has sent. `Debug` does not show them.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct AuthToken(pub(super) Vec<u8>);

impl AuthToken {
    /// The token that a driver sends for these credentials.
    pub fn plain(username: &str, password: &str) -> Self {
        Self(format!("\0{username}\0{password}").into_bytes())
    }

    /// Returns the username and the password. Returns `None` if the token has another format, or if
    /// the client asks to act as another user than the one who logs in.
    pub fn credentials(&self) -> Option<(&[u8], &[u8])> {
        let mut fields = self.0.split(|byte| *byte == 0);
        let acts_as = fields.next()?;
        let username = fields.next()?;
        let password = fields.next()?;

        if fields.next().is_some() || !(acts_as.is_empty() || acts_as == username) {
            return None;
        }
        Some((username, password))
    }
}

impl fmt::Debug for AuthToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AuthToken(hidden)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

    #[test]
    fn a_user_acts_only_as_itself() {
        let is_read = |bytes: &[u8]| AuthToken(bytes.to_vec()).credentials().is_some();

        assert!(is_read(b"\0ann\0word") && is_read(b"ann\0ann\0word"));
        for wrong in [&b""[..], b"word", b"ann\0word", b"bob\0ann\0word", b"\0ann\0word\0"] {
            assert!(!is_read(wrong), "{wrong:?}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn credentials_read_back_and_are_never_shown(username in "[^\\x00]*", password in "[^\\x00]*") {
            let token = AuthToken::plain(&username, &password);
            prop_assert_eq!(token.credentials(), Some((username.as_bytes(), password.as_bytes())));
            prop_assert_eq!(format!("{token:?}"), "AuthToken(hidden)");
        }

        #[test]
        fn only_three_fields_are_credentials(bytes in vec(0_u8..3, 0..8)) {
            let fields = bytes.split(|byte| *byte == 0).count();
            prop_assert!(fields == 3 || AuthToken(bytes).credentials().is_none());
        }
    }
}
