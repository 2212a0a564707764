//! Installs packages and builds programs once, and keeps them under `GROUP0_CACHE`.

use std::{
    env,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::Command,
};

/// Returns the cache folder `name`. Calls `install` to fill the folder, unless an earlier call with
/// the same `sources` has succeeded. If several tests need the folder at the same time, one test
/// installs and the others wait. The error says why the clients cannot be installed on this
/// machine.
pub fn once(
    name: &str,
    sources: &str,
    install: impl FnOnce(&Path) -> Result<(), String>,
) -> Result<PathBuf, String> {
    let cache = env::var_os("GROUP0_CACHE")
        .map_or_else(|| PathBuf::from(env!("CARGO_TARGET_TMPDIR")), PathBuf::from)
        .join("clients");
    let (folder, installed) = (cache.join(name), cache.join(name).join("installed.txt"));
    let failed = |error: io::Error| format!("{}: {error}", folder.display());
    fs::create_dir_all(&cache).map_err(failed)?;
    // The lock is released when the file is closed.
    let lock = File::create(cache.join(format!("{name}.lock"))).map_err(failed)?;
    lock.lock().map_err(failed)?;
    if fs::read_to_string(&installed).is_ok_and(|text| text == sources) {
        return Ok(folder);
    }
    if folder.exists() {
        fs::remove_dir_all(&folder).map_err(failed)?;
    }
    fs::create_dir(&folder).map_err(failed)?;
    install(&folder)?;
    // Written last, so that an interrupted installation is repeated.
    fs::write(&installed, sources).map_err(failed)?;
    Ok(folder)
}

/// Runs an installation command. `what` names the installed software in errors. The error includes
/// the command's standard output, because Maven reports failures there.
pub fn run(command: &mut Command, what: &str) -> Result<(), String> {
    let output =
        command.output().map_err(|error| format!("{what} cannot be installed: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let told = [output.stdout, output.stderr].concat();
    Err(format!("{what} cannot be installed: {}", String::from_utf8_lossy(&told).trim()))
}
