//! What a command for several clusters means in each of them.
//!
//! An association and its limits belong to one cluster. The other settings of an account, a user, a QOS and a license exist
//! once in Slurm, so a change of them goes to every cluster that has the record.

use muster_proto::durable::accounting_effect::Kind;

use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::stop::Stop;
use crate::connect::Site;

/// A command that changes something.
pub(in super::super) struct Command<'a> {
    /// `add`, `modify` or `delete`.
    pub(in super::super) verb: &'static str,
    /// Its full name, in the plural.
    pub(in super::super) entity: &'static str,
    /// The words of `add` and `delete` are all among its conditions.
    pub(in super::super) statement: &'a Statement,
}

impl Command<'_> {
    /// The clusters that it names. None means all.
    pub(super) fn names(&self) -> Vec<String> {
        self.statement.conditions.iter().filter(|word| self.names_clusters(word)).flat_map(Word::names).collect()
    }

    /// Refuses an empty `Cluster=`, which must not count as naming none.
    pub(super) fn check_names(&self) -> Result<(), Stop> {
        for word in self.statement.conditions.iter().filter(|word| self.names_clusters(word)) {
            word.required_names()?;
        }
        Ok(())
    }

    /// Each cluster numbers its QOS and licenses by itself.
    pub(super) fn selects_by_id(&self) -> bool {
        matches!(self.entity, "qos" | "resources") && self.statement.conditions.iter().any(|word| word.is("ids", 1))
    }

    /// The command for this cluster. `None`: it is not meant.
    pub(super) fn for_cluster(&self, site: &Site) -> Option<Statement> {
        let names = self.names();
        let mut conditions = self.statement.conditions.clone();
        conditions.retain(|word| !self.names_clusters(word));
        let mut settings = self.statement.settings.clone();
        if names.iter().any(|name| name == site.name()) {
            if self.entity != "qos" {
                conditions.push(Word::parse(&format!("cluster={}", site.name())));
            }
        } else if !names.is_empty() {
            // A license exists in all clusters, and only the named ones get a share of it.
            conditions.retain(|word| !is_share(word));
            return (self.verb == "add" && self.entity == "resources").then_some(Statement { conditions, settings });
        } else if site.is_other() {
            // Without a name, jobs and usage are those of this host's cluster.
            settings.retain(|word| !word.is("rawusage", 7));
            if self.entity == "jobs" || (self.verb == "modify" && settings.is_empty()) {
                return None;
            }
        }
        Some(Statement { conditions, settings })
    }

    /// The kind of the records that have settings which exist once, with those settings. `None`: the command has none.
    pub(super) fn shared_settings(&self) -> Option<(Kind, Vec<Word>)> {
        let (kind, is_shared): (Kind, fn(&Word) -> bool) = match self.entity {
            "accounts" => (Kind::Account, |word| word.is("description", 1) || word.is("organization", 1)),
            "users" => (Kind::User, |word| word.is("adminlevel", 2) || word.is("newname", 1)),
            "qos" => (Kind::Qos, |word| !word.is("rawusage", 7)),
            "resources" => (Kind::Resource, |word| !is_share(word)),
            _ => return None,
        };
        let settings: Vec<Word> = self.statement.settings.iter().filter(|word| is_shared(word)).cloned().collect();
        (!settings.is_empty()).then_some((kind, settings))
    }

    fn names_clusters(&self, word: &Word) -> bool {
        match self.entity {
            "clusters" => word.is_bare() || word.is("names", 1) || word.is("clusters", 2),
            "coordinators" => false,
            "qos" => self.verb == "modify" && word.is("clusters", 2),
            _ => word.is("clusters", 1),
        }
    }
}

/// Commands that give `settings` to the records with these names.
pub(super) fn for_names(kind: Kind, names: &[&str], settings: &[Word]) -> Vec<Statement> {
    let statement = |conditions: &[String]| Statement {
        conditions: conditions.iter().map(|text| Word::parse(text)).collect(),
        settings: settings.to_vec(),
    };
    let of_license = |license: &&str| {
        let (name, server) = license.rsplit_once('@')?;
        Some(statement(&[format!("name={name}"), format!("server={server}")]))
    };
    match kind {
        _ if names.is_empty() => Vec::new(),
        Kind::Resource => names.iter().filter_map(of_license).collect(),
        _ => vec![statement(&[format!("name={}", names.join(","))])],
    }
}

/// Whether it sets a cluster's share of a license.
fn is_share(word: &Word) -> bool {
    word.is("allowed", 1) || word.is("percentallowed", 1)
}
