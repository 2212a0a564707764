//! The keywords that are not reserved. [`crate::names`] lists the reserved ones.

use crate::{names::is_type_keyword, value::CqlType};

/// Keywords that can be names without quotes, besides the names of native types.
const UNRESERVED: &str = "aggregate aggregates all as attach attached bypass cache called cluster \
    clustering columnfamilies compact contains count custom desc describe detach distinct \
    effective empty execute exists filtering finalfunc for frozen function functions group \
    initcond input internals json key keys keyspaces language level levels like list login map \
    mutation_fragments nologin nosuperuser only options partition password per permission \
    permissions prune reducefunc returns role roles service service_level service_levels sfunc \
    static storage stype superuser tables timeout trigger ttl tuple type types user users values \
    writetime";

/// Whether a word is a keyword that is not reserved. Such a word can be the value of an option.
pub(super) fn is_keyword(word: &str) -> bool {
    UNRESERVED.split(' ').any(|keyword| keyword.eq_ignore_ascii_case(word))
        || CqlType::native(&word.to_ascii_lowercase()).is_some()
}

/// Whether a word, as the statement spells it, cannot be the name of a user type. The names that are
/// reserved for future types are no keywords, and are refused in lower case only.
pub(super) fn is_refused_type_name(word: &str) -> bool {
    let lower = word.to_ascii_lowercase();
    is_type_keyword(&lower) && (word == lower || is_keyword(word))
}
