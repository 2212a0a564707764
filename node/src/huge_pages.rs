//! Transparent huge pages of this process.
//!
//! With huge pages, a node loads a large schema a third faster. Afterwards they waste memory: the
//! kernel fills each 2 MiB range that still has one used page, so freed memory never stays free.

/// Allows huge pages, or forbids new ones. The setting survives a restart in place.
pub fn allow(is_allowed: bool) {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::thread::disable_transparent_huge_pages(!is_allowed) {
        tracing::debug!(target: "config", %error, "cannot configure transparent huge pages");
    }
    #[cfg(not(target_os = "linux"))]
    let _ = is_allowed;
}
