//! The other tools that write the Kubernetes objects which the operator must change.

use crate::text::shell_word;
use std::fmt;

/// Flux leaves an object alone while this annotation or label has the value `disabled`.
pub(crate) const FLUX_SWITCH: &str = "kustomize.toolkit.fluxcd.io/reconcile";

/// An object that another tool writes, too.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shared {
    pub(crate) kind: String,
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) writer: Writer,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Writer {
    /// `is_suspended` concerns this object alone. The operator cannot read the Kustomization.
    Flux {
        kustomization: String,
        is_suspended: bool,
    },
    FluxHelm {
        namespace: String,
        release: String,
    },
    ArgoCd {
        application: String,
    },
    Helm {
        release: String,
    },
    FieldManager(String),
}

impl Writer {
    /// Says how a new commit arrives while this tool waits for the health of the last one.
    pub(crate) fn end_of_wait(&self) -> Option<String> {
        match self {
            Self::Flux { .. } | Self::FluxHelm { .. } => Some(
                "While Flux waits for a health check, it applies a new commit only with the feature \
                 gate CancelHealthCheckOnNewRevision"
                    .into(),
            ),
            Self::ArgoCd { application } => Some(format!(
                "While a sync of Argo CD is running, it applies no new commit. End that sync with \
                 `argocd app terminate-op {}`",
                shell_word(application)
            )),
            Self::Helm { .. } | Self::FieldManager(_) => None,
        }
    }
}

impl fmt::Display for Writer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flux { kustomization, .. } => write!(f, "Flux (Kustomization {kustomization})"),
            Self::FluxHelm { namespace, release } => {
                write!(f, "Flux (HelmRelease {namespace}/{release})")
            }
            Self::ArgoCd { application } => write!(f, "Argo CD (Application {application})"),
            Self::Helm { release } => write!(f, "Helm (release {release})"),
            Self::FieldManager(name) => write!(f, "the field manager {name}"),
        }
    }
}

impl fmt::Display for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "The {} {} is written by {}", self.kind, self.name, self.writer)
    }
}

impl Shared {
    pub(crate) const fn is_suspended(&self) -> bool {
        matches!(self.writer, Writer::Flux { is_suspended: true, .. })
    }

    /// Returns the commands that suspend and resume the writer. `None` if it is not known to sync by itself.
    pub(crate) fn switches(&self) -> Option<[String; 2]> {
        Some(match &self.writer {
            Writer::Flux { .. } => ["=disabled", "-"].map(|value| {
                let object = format!("{}/{}", self.kind.to_lowercase(), self.name);
                format!(
                    "kubectl annotate --overwrite -n {} {} {FLUX_SWITCH}{value}",
                    shell_word(&self.namespace),
                    shell_word(&object)
                )
            }),
            Writer::FluxHelm { namespace, release } => ["suspend", "resume"].map(|verb| {
                format!(
                    "flux {verb} helmrelease -n {} {}",
                    shell_word(namespace),
                    shell_word(release)
                )
            }),
            Writer::ArgoCd { application } => ["none", "automated"].map(|policy| {
                format!("argocd app set {} --sync-policy {policy}", shell_word(application))
            }),
            Writer::Helm { .. } | Writer::FieldManager(_) => return None,
        })
    }

    /// Returns the command that suspends the writer, unless that is done.
    pub(crate) fn suspension(&self) -> Option<String> {
        self.switches().filter(|_| !self.is_suspended()).map(|[suspend, _]| suspend)
    }
}
