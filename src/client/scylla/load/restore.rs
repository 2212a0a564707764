//! Loads a saved [`folder`](super::folder) into a cluster. It first makes a [`FolderLoad`] without changing
//! anything, and then carries out only what that plan lists.

use super::{
    definitions::Definitions,
    folder::{Manifest, Part, SCHEMA, is_derived, part_folder, read_schema},
    loader::{Loaded, Loader, Place, Source, Table, failed},
    room::Demand,
    statements::{self, Statement, Subject},
};
use crate::{
    scylla::facts::placement::{AUDIT, keyspace_of},
    text::{byte_size, counted, first_line, listed, shortened},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

/// The most tables whose problems one message describes.
const PROBLEMS_MAX: usize = 20;

/// The plan of a load.
pub(crate) struct FolderLoad<'a> {
    folder: &'a Path,
    manifest: &'a Manifest,
    /// A new cluster first gets the roles and the schema. The cluster from which the folder comes gets only rows.
    is_new_cluster: bool,
    /// The statements of the saved schema that change nothing which exists already.
    statements: Vec<Statement>,
    /// The tables that exist, and so do not get their saved indexes and views.
    without_additions: BTreeSet<String>,
    tables: Vec<TableLoad<'a>>,
    left_out: Vec<String>,
}

struct TableLoad<'a> {
    name: &'a str,
    /// Each part has its position in the manifest.
    parts: Vec<(usize, &'a Part)>,
    destination: Destination,
}

enum Destination {
    New,
    /// `is_compared` is false if the folder has no definition of the table.
    Existing {
        table: Table,
        is_compared: bool,
    },
}

/// The schema that the cluster has before the load.
struct Present {
    keyspaces: BTreeSet<String>,
    tables: BTreeSet<String>,
    views: BTreeSet<String>,
    definitions: Definitions,
}

impl TableLoad<'_> {
    fn bytes(&self) -> u64 {
        self.parts.iter().map(|(_, part)| part.listing.bytes()).fold(0, u64::saturating_add)
    }

    fn add_to(&self, demand: &mut Demand, replicas: usize) {
        demand.stream(self.bytes(), replicas);
        for (_, part) in &self.parts {
            demand.stage(part.listing.bytes());
        }
    }
}

impl FolderLoad<'_> {
    /// Describes each change, for the person who approves the load.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();

        if self.is_new_cluster && !self.manifest.roles.is_empty() {
            let roles = counted(self.manifest.roles.len(), "role");
            lines.push(format!(
                "create the saved roles that do not exist yet, which are {roles} at most"
            ));
        }
        if !self.statements.is_empty() {
            let mut line =
                format!("run {} of {SCHEMA}", counted(self.statements.len(), "statement"));
            let created = Vec::from_iter(self.new_tables().map(String::as_str));
            if !created.is_empty() {
                line.extend([", which create these tables: ", &created.join(", ")]);
            }
            lines.push(line);
        }

        for load in &self.tables {
            let kind = match load.destination {
                Destination::New => "new table",
                Destination::Existing { .. } => "EXISTING table",
            };
            let mut line =
                format!("load {} into the {kind} {}", byte_size(load.bytes()), load.name);
            if let Destination::Existing { is_compared: false, .. } = load.destination {
                line.extend([". Compare its columns yourself, because ", SCHEMA, " lacks it"]);
            }
            lines.push(line);
        }

        for table in &self.without_additions {
            lines.push(format!(
                "leave the definition of {table} as it is, so its saved indexes and views are not \
                 created"
            ));
        }
        lines.extend(self.left_out.iter().cloned());
        lines
    }

    fn new_tables(&self) -> impl Iterator<Item = &String> {
        self.statements.iter().filter_map(|statement| match &statement.subject {
            Subject::NewTable(name) => Some(name),
            _ => None,
        })
    }

    /// Keeps the statements that leave every existing table as it is.
    fn choose_statements(
        &mut self,
        statements: Vec<Statement>,
        saved: &Definitions,
        present: &Present,
    ) -> Result<(), String> {
        let exists = |name: &String| present.tables.contains(name) || present.views.contains(name);

        // A table with the saved id comes from an interrupted load, which may still owe it an index or a view.
        let is_of_earlier_load = |name: &String| {
            let id = |all: &Definitions| all.tables.get(name)?.id;
            id(saved).is_some() && id(saved) == id(&present.definitions)
        };

        for statement in statements {
            match &statement.subject {
                Subject::Destructive => {
                    return Err(format!(
                        "{} has the statement `{}`, which can delete or change data. Nothing was \
                         changed. Remove it from that file, and run it yourself if you need it",
                        self.folder.join(SCHEMA).display(),
                        shortened(first_line(&statement.text), 120)
                    ));
                }
                Subject::NewTable(table) | Subject::Alteration(table) if exists(table) => {}
                Subject::KeyspaceOptions(keyspace) if present.keyspaces.contains(keyspace) => {}
                Subject::Addition(table) if exists(table) && !is_of_earlier_load(table) => {
                    self.without_additions.insert(table.clone());
                }
                _ => self.statements.push(statement),
            }
        }

        Ok(())
    }
}

/// Planning.
impl Loader {
    /// Plans the load of the `wanted` tables, or else of all. It fails unless each of them can be loaded.
    pub async fn plan_folder<'a>(
        &mut self,
        (folder, manifest): (&'a Path, &'a Manifest),
        wanted: &[String],
    ) -> Result<FolderLoad<'a>, String> {
        let schema = read_schema(folder)?;
        let is_new_cluster = if manifest.members.is_empty() {
            schema.is_some()
        } else {
            self.nodes.iter().all(|node| !manifest.members.contains(&node.facts.host_id))
        };
        manifest.check(wanted, is_new_cluster)?;

        let statements =
            schema.as_deref().filter(|_| is_new_cluster).map_or_default(statements::read);
        let saved = Definitions::read(&statements);
        let present = self.present(is_new_cluster).await?;

        let mut plan = FolderLoad {
            folder,
            manifest,
            is_new_cluster,
            statements: Vec::new(),
            without_additions: BTreeSet::new(),
            tables: Vec::new(),
            left_out: Vec::new(),
        };
        plan.choose_statements(statements, &saved, &present)?;

        let mut parts = BTreeMap::<&str, Vec<_>>::new();
        for (number, part) in manifest.parts.iter().enumerate() {
            if (wanted.is_empty() || wanted.contains(&part.table))
                && !part.listing.sstables.is_empty()
                && !is_derived(&part.table, &present.views)
            {
                parts.entry(&part.table).or_default().push((number, part));
            }
        }

        let mut problems = Vec::new();
        for (name, parts) in parts {
            if let Err(why) = self.plan_table(&mut plan, (name, parts), &saved, &present).await {
                problems.push(format!("{name} cannot be loaded: {why}."));
            }
        }
        if !problems.is_empty() {
            return Err(refusal(problems));
        }

        // The replicas of a new table are known only once it exists, so this first check assumes one.
        let mut demand = Demand::default();
        for load in &plan.tables {
            match &load.destination {
                Destination::New => load.add_to(&mut demand, 1),
                Destination::Existing { table, .. } => load.add_to(&mut demand, table.replicas),
            }
        }
        self.require_room(demand).await?;

        Ok(plan)
    }

    async fn present(&mut self, with_definitions: bool) -> Result<Present, String> {
        let tables = self.names("system_schema.tables", "table_name").await?;
        let views = self.names("system_schema.views", "view_name").await?;

        let mut described = Vec::new();
        if with_definitions {
            let node = &mut self.nodes[0];
            described =
                node.session.describe(|_| true, false).await.map_err(failed(&node.route))?;
        }

        Ok(Present {
            keyspaces: tables.iter().map(|table| keyspace_of(table).to_owned()).collect(),
            tables,
            views,
            definitions: Definitions::read(&statements::read(&described.join("\n;"))),
        })
    }

    async fn plan_table<'a>(
        &mut self,
        plan: &mut FolderLoad<'a>,
        (name, parts): (&'a str, Vec<(usize, &'a Part)>),
        saved: &Definitions,
        present: &Present,
    ) -> Result<(), String> {
        let Some(&(_, oldest)) = parts.iter().min_by_key(|(_, part)| part.listing.taken_at) else {
            return Ok(());
        };
        let taken_at = oldest.listing.taken_at;

        let conflicts = saved.conflicts(&present.definitions, name);
        if !conflicts.is_empty() {
            return Err(conflicts.join("; "));
        }

        // No client has deleted rows of a table that this load creates.
        if plan.is_new_cluster && !present.tables.contains(name) {
            plan.tables.push(TableLoad { name, parts, destination: Destination::New });
            return Ok(());
        }

        let table = self.table(name).await?;
        let Some(table) = table.filter(|table| plan.is_new_cluster || table.id == oldest.id) else {
            plan.left_out.push(format!("leave out {name}, because no table has its id any more"));
            return Ok(());
        };
        if !plan.is_new_cluster && table.is_truncated_since(taken_at) {
            plan.left_out.push(format!("leave out {name}, because a TRUNCATE has emptied it"));
            return Ok(());
        }

        // Each server creates its audit log by itself, and never deletes a row of it.
        if !self.transfer.accepts_deleted_rows && keyspace_of(name) != AUDIT {
            table.check_tombstones(taken_at, false)?;
        }

        let is_compared = !plan.is_new_cluster || saved.tables.contains_key(name);
        let destination = Destination::Existing { table, is_compared };
        plan.tables.push(TableLoad { name, parts, destination });
        Ok(())
    }
}

fn refusal(mut problems: Vec<String>) -> String {
    if problems.len() > PROBLEMS_MAX {
        let more = problems.len() - PROBLEMS_MAX;
        problems.splice(PROBLEMS_MAX.., [format!("{more} further tables cannot be loaded.")]);
    }

    format!(
        "{} Nothing was changed. A load never alters an existing table, so either correct the \
         table, or choose the other tables with --table. If a table has no rows that you need, you \
         can also drop it, and a new cluster then gets it as it was saved",
        problems.join(" ")
    )
}

/// Loading.
impl Loader {
    pub async fn load_folder(&mut self, plan: FolderLoad<'_>) -> Result<Loaded, String> {
        let transfer = self.transfer.clone();
        transfer.reporting(Box::pin(self.carry_out(plan))).await
    }

    async fn carry_out(&mut self, plan: FolderLoad<'_>) -> Result<Loaded, String> {
        // The question before the load can stay open for a long time.
        self.reconnect().await?;
        if plan.is_new_cluster {
            Box::pin(self.create_all(&plan)).await?;
        }

        // Every table is checked before the first one is loaded.
        let views = self.names("system_schema.views", "view_name").await?;
        let mut demand = Demand::default();
        let mut loads = Vec::new();
        for load in plan.tables.iter().filter(|load| !is_derived(load.name, &views)) {
            let table = self.destination(load).await?;
            load.add_to(&mut demand, table.replicas);
            loads.push((table, &load.parts));
        }
        self.require_room(demand).await?;

        let mut loaded = Loaded::default();
        for (table, parts) in loads {
            let source = |(number, part): &(usize, &Part)| Source {
                node: number % self.nodes.len(),
                place: Place::Folder(part_folder(plan.folder, *number)),
                listing: part.listing.clone(),
            };
            let sources: Vec<_> = parts.iter().map(source).collect();

            let outcome = Box::pin(self.load(&table, &sources)).await;
            loaded +=
                outcome.map_err(|why| format!("{} is not loaded: {why}", table.full_name()))?;
        }
        Ok(loaded)
    }

    async fn destination(&mut self, load: &TableLoad<'_>) -> Result<Table, String> {
        let name = load.name;

        match (self.table(name).await?, &load.destination) {
            (Some(table), Destination::New) => Ok(table),
            (Some(table), Destination::Existing { table: planned, .. })
                if table.id == planned.id =>
            {
                Ok(table)
            }
            (_, Destination::Existing { .. }) => Err(changed_meanwhile(name)),
            (None, Destination::New) => Err(format!(
                "{name} cannot be loaded: the cluster lacks this table. Add it to {SCHEMA}, or \
                 create it through Alternator if it is one of those. Or name the other tables with \
                 --table"
            )),
        }
    }

    async fn names(&mut self, table: &str, column: &str) -> Result<BTreeSet<String>, String> {
        let node = &mut self.nodes[0];
        node.session.names(table, column).await.map_err(failed(&node.route))
    }

    async fn create_all(&mut self, plan: &FolderLoad<'_>) -> Result<(), String> {
        let existing = self.names("system_schema.tables", "table_name").await?;
        if let Some(table) = plan.new_tables().find(|table| existing.contains(*table)) {
            return Err(changed_meanwhile(table));
        }

        self.transfer.progress.begin("creating the roles and the schema".into(), 0);
        let roles = &plan.manifest.roles;
        if !roles.is_empty() {
            let kept = self.create_roles(roles).await.map_err(|why| {
                format!("{why}. The new cluster needs authentication, and you need a superuser")
            })?;

            (self.transfer.say)(format!("every node has {}", counted(roles.len(), "role")));
            if !kept.is_empty() {
                (self.transfer.say)(format!(
                    "The new cluster had these roles already, and they KEEP THEIR PASSWORDS: {}. \
                     Change a default password now.",
                    listed(&kept)
                ));
            }
        }

        if plan.statements.is_empty() {
            return Ok(());
        }
        self.create(&plan.statements).await.map_err(|why| {
            format!(
                "{why}. Change the new cluster or {}, and run this command again",
                plan.folder.join(SCHEMA).display()
            )
        })?;
        (self.transfer.say)("created the schema and the grants".into());
        Ok(())
    }
}

fn changed_meanwhile(table: &str) -> String {
    format!(
        "the table {table} was created or dropped after this command had made its plan. No row was \
         loaded. Run the command again"
    )
}
