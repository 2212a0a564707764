//! Writes each action, journal, status and event of a test into a file, if `GROUP0_SCYLLA_TRACE`
//! names a folder. A rewrite of the planner must leave these files as they are.

use std::{env, fs::File, io::Write as _, path::Path, thread};

thread_local! {
    static FILE: Option<File> = env::var_os("GROUP0_SCYLLA_TRACE").map(|folder| {
        File::create(Path::new(&folder).join(thread::current().name().unwrap())).unwrap()
    });
}

pub fn line(text: impl FnOnce() -> String) {
    FILE.with(|file| {
        if let Some(mut file) = file.as_ref() {
            writeln!(file, "{}", text()).unwrap();
        }
    });
}
