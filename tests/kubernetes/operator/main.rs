//! Tests the operator with a real Kubernetes API server and real controllers. Each pod is a real
//! `group0-node`, which runs as a local process.
//!
//! [`kubelet`] simulates the scheduler and the kubelets. Everything else is the same as in a user's
//! cluster. The tests need `tests/support/cluster/tools kube helm prometheus gitops`, and fail without it.

mod authors;
mod control_plane;
mod dashboard;
mod health;
mod hidden;
mod idle;
mod killed;
mod kubelet;
mod leaders;
mod lifecycle;
mod members;
mod operator;
mod people;
mod plain;
mod plugin;
mod prometheus;
mod proxy;
mod recovery;
mod refused;
mod replacement;
mod replay;
mod rights;
mod scene;
mod scylla;
mod scylla_operator;
mod scylla_recovery;
mod synced;
mod upgrade;
