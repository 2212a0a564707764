//! Reads single values of a row that is visited once and not kept.

use k8s_openapi::jiff::Timestamp;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use uuid::Uuid;

/// A value whose type the caller knows. A null, and a value of another type, read as `None`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Cell<'a>(pub(super) Option<&'a [u8]>);

impl<'a> Cell<'a> {
    pub const fn bytes(self) -> Option<&'a [u8]> {
        self.0
    }

    pub fn text(self) -> Option<&'a str> {
        str::from_utf8(self.0?).ok()
    }

    pub fn uuid(self) -> Option<Uuid> {
        Uuid::from_slice(self.0?).ok()
    }

    pub fn int(self) -> Option<i32> {
        self.0?.try_into().ok().map(i32::from_be_bytes)
    }

    pub fn bigint(self) -> Option<i64> {
        self.0?.try_into().ok().map(i64::from_be_bytes)
    }

    pub fn time(self) -> Option<Timestamp> {
        Timestamp::from_millisecond(self.bigint().filter(|millis| *millis > 0)?).ok()
    }

    /// Returns a number that stands for the value within this process.
    pub fn digest(self) -> Option<u64> {
        Some(BuildHasherDefault::<DefaultHasher>::new().hash_one(self.0?))
    }

    pub fn is_true(self) -> bool {
        self.0.is_some_and(|bytes| bytes == [1])
    }

    pub const fn is_null(self) -> bool {
        self.0.is_none()
    }

    /// Returns the items of a list or a set.
    pub fn items(self) -> impl Iterator<Item = Self> {
        Self(self.0.and_then(|bytes| bytes.get(4..))).fields()
    }

    /// Returns the fields of a tuple or of a user-defined type.
    pub fn fields(self) -> impl Iterator<Item = Self> {
        let mut rest = self.0.unwrap_or_default();
        std::iter::from_fn(move || {
            let length = i32::from_be_bytes(rest.split_off(..4)?.try_into().ok()?);
            usize::try_from(length)
                .map_or(Some(Self(None)), |it| Some(Self(Some(rest.split_off(..it)?))))
        })
    }
}
