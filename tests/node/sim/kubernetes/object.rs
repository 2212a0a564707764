//! The `Group0Upgrade` in etcd. Every write names the version on which it is based.

use group0_operator::testing::{
    crd::{Group0Upgrade, Group0UpgradeSpec, Group0UpgradeStatus},
    observation::Object,
    plan::act::Stored,
};

/// The object, if it exists, and its version.
#[derive(Clone, Debug, Default)]
pub struct Etcd {
    object: Option<Group0Upgrade>,
    version: u64,
    made: u64,
}

impl Etcd {
    /// The object, unless it is deleted.
    pub const fn object(&self) -> Option<&Group0Upgrade> {
        self.object.as_ref()
    }

    /// How often the object has been created.
    pub const fn made(&self) -> u64 {
        self.made
    }

    /// The object with its version, as an operator reads it.
    pub fn read(&self) -> Option<Box<Stored>> {
        Some(Box::new(Stored { object: self.object.clone()?, version: self.version.to_string() }))
    }

    /// The object as the planner sees it.
    pub fn seen(&self) -> Object {
        let metadata = self.object.as_ref().map(|object| &object.metadata);
        Object {
            uid: metadata.and_then(|metadata| metadata.uid.clone()).unwrap_or_default(),
            generation: metadata.and_then(|metadata| metadata.generation).unwrap_or_default(),
            approvals: self.object.as_ref().map_or_default(Group0Upgrade::approvals),
            ..Object::default()
        }
    }

    /// Whether the object exists and has this UID.
    pub fn has(&self, uid: &str) -> bool {
        self.object.is_some() && self.seen().uid == uid
    }

    /// Creates the object with a new UID, unless it exists.
    pub fn create(&mut self, spec: Group0UpgradeSpec) {
        if self.object.is_none() {
            self.made += 1;
            self.version += 1;
            let mut object = Group0Upgrade::new("upgrade", spec);
            object.metadata.uid = Some(format!("uid-{}", self.made));
            object.metadata.generation = Some(1);
            self.object = Some(object);
        }
    }

    /// Deletes the object.
    pub fn delete(&mut self) {
        self.object = None;
        self.version += 1;
    }

    /// Replaces the spec.
    pub fn edit(&mut self, spec: Group0UpgradeSpec) {
        if let Some(object) = self.object.as_mut().filter(|object| object.spec != spec) {
            object.spec = spec;
            object.metadata.generation = Some(object.metadata.generation.unwrap_or_default() + 1);
            self.version += 1;
        }
    }

    /// Replaces the status, if the object is still in this version.
    pub fn write(&mut self, version: &str, status: Group0UpgradeStatus) -> Result<String, String> {
        let present = self.version.to_string();
        let Some(object) = self.object.as_mut().filter(|_| version == present) else {
            return Err(format!(
                "the object has changed: its version is {present}, the request is for {version}"
            ));
        };
        object.status = Some(status);
        self.version += 1;
        Ok(self.version.to_string())
    }
}
