//! The place where a user runs the commands that are printed.

/// The place where the user runs the commands for a node.
#[derive(Clone, Debug)]
pub enum Shell {
    /// On the machine of the node.
    Machine,
    /// In the container of a pod.
    Pod {
        /// The pod's namespace.
        namespace: String,
        /// The container of the server.
        container: String,
        /// The options of kubectl that choose the API server and the user, as words of a shell
        /// command with a blank before each.
        options: String,
    },
}
