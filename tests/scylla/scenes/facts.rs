//! Saved facts that a test changes, and asks about.

use crate::scenes::scene::{Scene, run};
use serde_json::Value;
use std::fs;
use tempfile::NamedTempFile;

pub struct Facts {
    pub value: Value,
    file: NamedTempFile,
}

impl Facts {
    pub fn new(value: Value) -> Self {
        let file = NamedTempFile::new().unwrap();
        fs::write(&file, value.to_string()).unwrap();
        Self { value, file }
    }

    pub fn of(scene: &str, node: u8) -> Self {
        let file = NamedTempFile::new().unwrap();
        Scene::load(scene).serve_both().run(
            "health",
            node,
            &["--save", file.path().to_str().unwrap()],
        );
        Self { value: serde_json::from_slice(&fs::read(&file).unwrap()).unwrap(), file }
    }

    /// Returns a copy in which the cluster is changed.
    pub fn with(&self, change: impl FnOnce(&mut Value)) -> Self {
        let mut value = self.value.clone();
        change(&mut value["clusters"][0]);
        Self::new(value)
    }

    /// Returns the JSON of a command, or null if it refuses its arguments.
    pub fn ask(&self, line: &[&str]) -> Value {
        let (code, text, errors) =
            run(&[line, &["--from", self.file.path().to_str().unwrap(), "-o", "json"]].concat());
        assert!(code <= 2 && !errors.contains("not a complete file"), "{errors}");
        serde_json::from_str(&text).unwrap_or_default()
    }
}

pub fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub fn texts(list: &Value) -> Vec<&str> {
    items(list).map(|it| it.as_str().unwrap()).collect()
}
