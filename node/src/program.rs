//! Restarts the program in the same process.

use std::{
    env,
    ffi::OsString,
    io,
    os::unix::process::CommandExt as _,
    path::{Path, PathBuf},
    process::Command,
};

/// The path, name and arguments with which this program was started. They are needed to restart the
/// program. The environment and working directory are not recorded: a restart uses the current
/// ones.
#[derive(Debug)]
pub struct Program {
    path: PathBuf,
    name: OsString,
    arguments: Vec<OsString>,
}

impl Program {
    /// Records how the running program was started. Call this at the start of the process, before
    /// the program's file can be replaced. After a replacement, the operating system would report
    /// the path of the old, deleted file.
    pub fn present() -> Self {
        let mut arguments = env::args_os();
        let name = arguments.next().unwrap_or_default();
        let path = env::current_exe().unwrap_or_else(|_| PathBuf::from(&name));
        Self { path, name, arguments: arguments.collect() }
    }

    /// The path of the program file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Starts the program again in the same process, so the process id stays the same. Files,
    /// listeners and connections are closed. Signals that the program has received but not handled
    /// yet are lost. Returns only if the operating system refuses to start the program.
    pub fn execute(&self) -> io::Error {
        Command::new(&self.path).arg0(&self.name).args(&self.arguments).exec()
    }
}
