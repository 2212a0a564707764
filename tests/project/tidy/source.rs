//! The text files of the repository.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

/// Folders without source: build output, the data of demos, Git's own folder, and Python
/// environments.
const NOT_SOURCE: [&str; 4] = ["target", "demo", ".git", "venv"];

/// One text file.
pub struct Source {
    /// The path from the root of the repository, with `/`.
    pub path: String,
    /// Its text.
    pub text: String,
}

/// All text files.
pub struct Sources(Vec<Source>);

impl Sources {
    /// Reads all files. Skips files that are not UTF-8 text.
    pub fn read() -> Self {
        let mut found = Vec::new();
        collect(&root(), &mut found);
        found.sort_by(|a, b| a.path.cmp(&b.path));
        Self(found)
    }

    /// Returns all files.
    pub fn all(&self) -> impl Iterator<Item = &Source> {
        self.0.iter()
    }

    /// Returns the paths of all files.
    pub fn paths(&self) -> BTreeSet<String> {
        self.0.iter().map(|source| source.path.clone()).collect()
    }

    /// Returns the text of the file with this path. Panics if there is none.
    pub fn text(&self, path: &str) -> &str {
        let found = self.0.iter().find(|source| source.path == path);
        found.map(|source| source.text.as_str()).expect("the file is there")
    }

    /// Returns the documents for people: the Markdown files in the root folder, in `docs` and in
    /// `charts`, and the map of the tests.
    pub fn documents(&self) -> impl Iterator<Item = &Source> {
        let is_read = |path: &str| {
            !path.contains('/')
                || path == "tests/README.md"
                || path.starts_with("docs/")
                || path.starts_with("charts/")
        };
        self.0
            .iter()
            .filter(move |source| has_extension(&source.path, "md") && is_read(&source.path))
    }

    /// The Rust files.
    pub fn rust(&self) -> impl Iterator<Item = &Source> {
        self.0.iter().filter(|source| has_extension(&source.path, "rs"))
    }

    /// Returns the Rust files whose path begins with `prefix`.
    pub fn under<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a Source> {
        self.rust().filter(move |source| source.path.starts_with(prefix))
    }

    /// Returns the text of each Rust file by its path.
    pub fn rust_map(&self) -> BTreeMap<String, String> {
        self.rust().map(|source| (source.path.clone(), source.text.clone())).collect()
    }
}

/// The root of the repository.
pub fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Whether the path has this extension.
pub fn has_extension(path: &str, extension: &str) -> bool {
    Path::new(path).extension().is_some_and(|found| found == extension)
}

fn collect(folder: &Path, found: &mut Vec<Source>) {
    for entry in fs::read_dir(folder).expect("the repository can be read") {
        let path = entry.expect("the repository can be read").path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.is_symlink() || NOT_SOURCE.contains(&name.as_str()) {
            continue;
        }
        if path.is_dir() {
            collect(&path, found);
        } else if let Ok(text) = fs::read_to_string(&path) {
            let relative = path.strip_prefix(root()).expect("walked from the root");
            found.push(Source { path: relative.to_string_lossy().replace('\\', "/"), text });
        }
    }
}
