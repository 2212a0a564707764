//! Keeps the user's command line for the commands that this program prints.

use std::sync::OnceLock;

static CONTEXT: OnceLock<[String; 2]> = OnceLock::new();

/// Notes a context that no option has named. The current one may change before a printed command runs.
pub(super) fn imply_context(name: &str) {
    CONTEXT.get_or_init(|| ["--context".into(), name.into()]);
}

pub(super) fn given() -> impl Iterator<Item = String> {
    std::env::args_os()
        .map(|it| it.to_string_lossy().into_owned())
        .chain(CONTEXT.get().into_iter().flatten().cloned())
}
