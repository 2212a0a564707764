//! Reads the credentials from a folder with one file for each value, as Kubernetes mounts a Secret.

use group0_types::text;
use sha2::{Digest as _, Sha256};
use std::{
    fmt,
    fs::File,
    io::{self, Read as _},
    path::{Path, PathBuf},
};
use subtle::{Choice, ConstantTimeEq as _};

const USERNAME: &str = "username";
const PASSWORD: &str = "password";
/// The optional file with a second password, so that clients can change theirs one by one.
const SECONDARY_PASSWORD: &str = "secondary-password";

/// The maximum size of a file in bytes. A longer one is probably a key or a certificate.
const FILE_BYTES_MAX: u16 = 1024;

/// Why the credentials cannot be used. It never quotes the content of a file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{} {problem}", path.display())]
pub struct InvalidFile {
    path: PathBuf,
    problem: String,
}

/// The username and the passwords that the node accepts.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Accepted {
    username: Digest,
    passwords: Vec<Digest>,
}

/// Digests have one length, so the time of a comparison does not reveal the length of a password.
type Digest = [u8; 32];

fn digest(value: impl AsRef<[u8]>) -> Digest {
    Sha256::digest(value).into()
}

impl Accepted {
    pub fn read(directory: &Path) -> Result<Self, InvalidFile> {
        let required = |name: &str| {
            let path = directory.join(name);
            value(&path)?.ok_or_else(|| invalid(&path, "is missing or empty"))
        };

        let username = required(USERNAME)?;
        if username.contains(':') {
            let problem = "contains a colon, which REST clients cannot send in a username";
            return Err(invalid(&directory.join(USERNAME), problem));
        }

        let mut passwords = vec![digest(required(PASSWORD)?)];
        passwords.extend(value(&directory.join(SECONDARY_PASSWORD))?.map(digest));
        Ok(Self { username: digest(username), passwords })
    }

    /// Compares in constant time. A wrong username takes as long as a wrong password.
    ///
    /// The files lose their line ends, but an application that reads the same Secret sends them along.
    pub fn includes(&self, username: &[u8], password: &[u8]) -> bool {
        let username = without_line_end(username);
        let password = digest(without_line_end(password));
        let mut is_known = Choice::from(0);
        for known in &self.passwords {
            is_known |= known.ct_eq(&password);
        }

        (is_known & self.username.ct_eq(&digest(username))).into()
    }
}

fn without_line_end(mut value: &[u8]) -> &[u8] {
    while let [rest @ .., b'\r' | b'\n'] = value {
        value = rest;
    }
    value
}

/// A digest would let the reader of a log test guesses, so `Debug` shows none.
impl fmt::Debug for Accepted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Accepted").finish_non_exhaustive()
    }
}

/// Returns the text of a file without its line end, or `None` if the file is missing or empty.
fn value(path: &Path) -> Result<Option<String>, InvalidFile> {
    let mut bytes = Vec::new();
    let limit = u64::from(FILE_BYTES_MAX) + 1;
    match File::open(path).and_then(|file| file.take(limit).read_to_end(&mut bytes)) {
        Ok(length) if length > usize::from(FILE_BYTES_MAX) => {
            return Err(invalid(path, &format!("has more than {FILE_BYTES_MAX} bytes")));
        }
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(invalid(path, &format!("cannot be read: {error}"))),
    }

    let (text, _) = text::decode(&bytes).map_err(|problem| invalid(path, problem))?;
    let line = text.trim_end_matches(['\r', '\n']);
    if line.contains(char::is_control) {
        return Err(invalid(path, "has a control character or more than one line"));
    }
    if line.is_empty() {
        return Ok(None);
    }
    Ok(Some(line.to_owned()))
}

fn invalid(path: &Path, problem: &str) -> InvalidFile {
    InvalidFile { path: path.to_owned(), problem: problem.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(files: &[(&str, &str)]) -> Result<Accepted, InvalidFile> {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(directory.path().join(name), text).unwrap();
        }
        Accepted::read(directory.path())
    }

    #[test]
    fn only_the_username_with_one_of_its_passwords_is_accepted() {
        let files = [(USERNAME, "ann\n"), (PASSWORD, "a: wörd \r\n"), (SECONDARY_PASSWORD, "next")];
        let accepted = read(&files).unwrap();

        for (username, password, expected) in [
            ("ann", "a: wörd ", true),
            ("ann", "next", true),
            ("ann\n", "a: wörd \r\n", true),
            ("ann", "a: wörd", false),
            ("ann", "nex", false),
            ("ann", "", false),
            ("Ann", "next", false),
            ("", "next", false),
        ] {
            let found = accepted.includes(username.as_bytes(), password.as_bytes());
            assert_eq!(found, expected, "{username}, {password}");
        }
    }

    #[test]
    fn an_empty_secondary_password_is_none() {
        let accepted = read(&[(USERNAME, "ann"), (PASSWORD, "word"), (SECONDARY_PASSWORD, "\n")]);
        assert!(!accepted.unwrap().includes(b"ann", b""));
    }

    #[test]
    fn an_error_names_the_file_and_never_its_content() {
        let long = "LEAK".repeat(300);
        for (username, password, expected) in [
            ("", "LEAK", "username is missing or empty"),
            ("LEAK:", "LEAK", "username contains a colon"),
            ("ann", "\n", "password is missing or empty"),
            ("ann", "LEAK\nLEAK", "password has a control character"),
            ("ann", &long, "password has more than 1024 bytes"),
        ] {
            let error = read(&[(USERNAME, username), (PASSWORD, password)]).unwrap_err();
            let text = error.to_string();
            assert!(text.contains(expected) && !text.contains("LEAK"), "{text}");
        }
    }
}
