//! Reads how much data a node has, and how much space is left for it. No table shows that for vnodes.

use crate::{
    client::{
        route::Route,
        scylla::ask::Access,
        ssh::shell::{User, with_variables},
    },
    scylla::facts::disks::Volume,
};
use kube::api::AttachParams;
use tokio::{io::AsyncReadExt as _, time::timeout};

/// `df` prints two lines.
const TABLE_BYTES_MAX: u64 = 64 * 1024;

impl Access {
    /// Needs ssh without sudo, or the permission to run a command in this `container` of the pod.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    pub(crate) async fn volume(&self, route: &Route, container: &str) -> Option<Volume> {
        if matches!(route, Route::Direct(_) | Route::Port { .. } | Route::Former { .. }) {
            return None;
        }
        let mut rest = self.loopback(route).await.ok()?;
        let data = rest.read("/storage_service/load").await.ok()?.as_f64()? as u64;
        let folders = rest.read("/storage_service/data_file/locations").await.ok()?;
        let table =
            timeout(self.limit, df(route, container, folders[0].as_str()?)).await.ok()??;
        Some(Volume { data, free: free_in_table(&table)? })
    }
}

/// Returns the free bytes in the output of `df -Pk`.
pub(crate) fn free_in_table(table: &str) -> Option<u64> {
    let kibibytes: u64 = table.lines().last()?.split_whitespace().nth(3)?.parse().ok()?;
    Some(kibibytes.saturating_mul(1024))
}

async fn df(route: &Route, container: &str, folder: &str) -> Option<String> {
    let Route::Pod { pods, name, .. } = route else {
        crate::client::wire::log(route, "ssh: df");
        let script = with_variables(&[("FOLDER", folder.as_bytes())], r#"df -Pk -- "$FOLDER""#);
        return Some(route.ssh()?.run(User::Own, &script).await.ok()?.text());
    };
    crate::client::wire::log(route, "exec: df");
    let parameters = AttachParams::default().container(container).stderr(false);
    let mut process = pods.exec(name, ["df", "-Pk", "--", folder], &parameters).await.ok()?;
    let mut table = String::new();
    process.stdout()?.take(TABLE_BYTES_MAX).read_to_string(&mut table).await.ok()?;
    Some(table)
}
