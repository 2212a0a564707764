//! Reads how much data a node has, and how much space is left for it. No table shows that for vnodes.

use super::{
    ask::Access,
    route::Route,
    ssh::shell::{User, with_variables},
};
use crate::dialect::scylla::cluster::disks::Volume;

impl Access {
    /// Needs ssh, but no sudo.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    pub(crate) async fn volume(&self, route: &Route) -> Option<Volume> {
        let (machine, mut rest) = (route.ssh()?, self.loopback(route).await.ok()?);
        let data = rest.read("/storage_service/load").await.ok()?.as_f64()? as u64;
        let folders = rest.read("/storage_service/data_file/locations").await.ok()?;
        let script = with_variables(
            &[("FOLDER", folders[0].as_str()?.as_bytes())],
            r#"df -Pk -- "$FOLDER""#,
        );
        super::wire::log(route, "ssh: df");
        let table = tokio::time::timeout(self.limit, machine.run(User::Own, &script))
            .await
            .ok()?
            .ok()?
            .text();
        let kibibytes: u64 = table.lines().last()?.split_whitespace().nth(3)?.parse().ok()?;
        Some(Volume { data, free: kibibytes.saturating_mul(1024) })
    }
}
