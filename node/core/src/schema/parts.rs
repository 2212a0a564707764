//! The parts of the primary key of a schema row.

use serde::{Deserialize, Deserializer, Serialize, Serializer, ser::SerializeSeq as _};
use std::{cmp::Ordering, fmt, sync::Arc};

/// Follows each part in [`Form::Joined`]. It sorts before every other character, so joined parts sort
/// like lists of parts.
const END: char = '\0';

/// A list of names, such as a keyspace, a table and a column. It sorts, prints and is serialized like
/// a `Vec<String>`. Clones share their memory.
///
/// A schema change compares hundreds of keys. So the names are kept in one text, and a comparison
/// follows one pointer instead of one for each name.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Parts(Form);

#[derive(Clone, PartialEq, Eq, Hash)]
enum Form {
    Joined(Arc<str>),
    /// Only for parts that contain [`END`], as a quoted column name may.
    Separate(Arc<[String]>),
}

impl Parts {
    /// The list of these names.
    pub fn of<'a>(parts: impl Iterator<Item = &'a str> + Clone) -> Self {
        if parts.clone().any(|part| part.contains(END)) {
            return Self(Form::Separate(parts.map(str::to_owned).collect()));
        }
        let mut text = String::with_capacity(parts.clone().map(|part| part.len() + 1).sum());
        for part in parts {
            text.push_str(part);
            text.push(END);
        }
        Self(Form::Joined(text.into()))
    }

    /// The names, in order.
    pub fn iter(&self) -> impl Iterator<Item = &str> + Clone {
        let (mut joined, separate) = match &self.0 {
            Form::Joined(text) => (&**text, &[][..]),
            Form::Separate(parts) => ("", &**parts),
        };
        // For texts this short, a plain loop is faster than `str::split`.
        let joined = std::iter::from_fn(move || {
            let end = joined.bytes().position(|byte| char::from(byte) == END)?;
            let part = &joined[..end];
            joined = &joined[end + 1..];
            Some(part)
        });
        joined.chain(separate.iter().map(String::as_str))
    }

    /// The name at this index.
    pub fn get(&self, index: usize) -> Option<&str> {
        self.iter().nth(index)
    }

    /// The number of names.
    pub fn len(&self) -> usize {
        self.iter().count()
    }

    /// Whether there is no name.
    pub fn is_empty(&self) -> bool {
        self.get(0).is_none()
    }

    /// Copies of the names.
    pub fn to_vec(&self) -> Vec<String> {
        self.iter().map(str::to_owned).collect()
    }

    /// Whether this list begins with all names of `other`.
    pub fn starts_with(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (Form::Joined(ours), Form::Joined(theirs)) => ours.starts_with(&**theirs),
            _ => self.iter().take(other.len()).eq(other.iter()),
        }
    }

    /// The first `length` names.
    pub(super) fn prefix(&self, length: usize) -> Self {
        let parts = self.iter().take(length);
        match &self.0 {
            Form::Joined(text) => {
                Self(Form::Joined(text[..parts.map(|part| part.len() + 1).sum()].into()))
            }
            Form::Separate(_) => Self::of(parts),
        }
    }
}

impl Ord for Parts {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        match (&self.0, &other.0) {
            (Form::Joined(ours), Form::Joined(theirs)) => ours.cmp(theirs),
            _ => self.iter().cmp(other.iter()),
        }
    }
}

impl PartialOrd for Parts {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T: AsRef<[String]>> From<T> for Parts {
    fn from(parts: T) -> Self {
        Self::of(parts.as_ref().iter().map(String::as_str))
    }
}

impl FromIterator<String> for Parts {
    fn from_iter<I: IntoIterator<Item = String>>(parts: I) -> Self {
        Self::from(Vec::from_iter(parts))
    }
}

impl fmt::Debug for Parts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl Serialize for Parts {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut list = serializer.serialize_seq(Some(self.len()))?;
        self.iter().try_for_each(|part| list.serialize_element(part))?;
        list.end()
    }
}

/// Borrows the names from the input, as postcard allows.
impl<'de> Deserialize<'de> for Parts {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::<&str>::deserialize(deserializer).map(|parts| Self::of(parts.iter().copied()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::rows::encoded;
    use proptest::prelude::*;

    fn any_list() -> impl Strategy<Value = Vec<String>> {
        prop::collection::vec(prop_oneof![4 => "[a\\x01é]{0,2}", 1 => "[a\\x00]{0,2}"], 0..4)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(3_000))]

        #[test]
        fn parts_behave_like_a_list(a in any_list(), b in any_list()) {
            let (ours, theirs) = (Parts::from(&a), b.iter().cloned().collect::<Parts>());
            prop_assert_eq!((&ours.to_vec(), ours.len()), (&a, a.len()));
            prop_assert_eq!((ours.cmp(&theirs), ours == theirs), (a.cmp(&b), a == b));
            prop_assert_eq!(ours.starts_with(&theirs), a.starts_with(&b));
            prop_assert_eq!(ours.prefix(a.len() / 2), Parts::from(&a[..a.len() / 2]));
            prop_assert_eq!(format!("{ours:?}"), format!("{a:?}"));
            prop_assert_eq!(encoded(&ours), encoded(&a));
            prop_assert_eq!(postcard::from_bytes(&encoded(&a)), Ok(ours));
        }
    }
}
