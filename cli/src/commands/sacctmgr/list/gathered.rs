//! The accounts or the users of several clusters in one list.

use muster_fields::accounts::part::PartOf;
use muster_fields::accounts::{Conditions, Directory, Key};
use muster_fields::records::AccountingLine;

use super::super::clusters::Usual;
use super::super::session::Session;
use super::super::stop::Stop;

/// The lines by name, and those of one name by cluster. A name without an association has one line: that of this host's cluster,
/// if that has the name.
pub(super) fn by_name(
    session: &Session,
    conditions: &Conditions,
    part_of: PartOf,
    lines_of: fn(&Directory, &Conditions) -> Vec<AccountingLine>,
) -> Result<Vec<AccountingLine>, Stop> {
    let mut all = session.gather(conditions.of(Key::Clusters), Usual::All, |one| {
        let lines = lines_of(&one.directory_for(conditions, part_of)?, conditions);
        Ok(lines.into_iter().map(|line| (one.site.is_other(), line)).collect())
    })?;
    all.sort_by(|(_, a), (_, b)| name(a).cmp(name(b)));
    let mut lines = Vec::new();
    for same in all.chunk_by(|(_, a), (_, b)| name(a) == name(b)) {
        let (_, main) = same.iter().find(|(is_other, _)| !is_other).unwrap_or(&same[0]);
        let before = lines.len();
        for (_, line) in same.iter().filter(|(_, line)| line.association.is_some()) {
            // JSON has one object for each name.
            let of = if session.notation.is_some() { main } else { line };
            lines.push(AccountingLine { account: of.account.clone(), user: of.user.clone(), ..line.clone() });
        }
        if lines.len() == before {
            lines.push(main.clone());
        }
    }
    Ok(lines)
}

fn name(line: &AccountingLine) -> &str {
    let of_account = line.account.as_ref().map(|row| &row.name[..]);
    of_account.or(line.user.as_ref().map(|row| &row.name[..])).unwrap_or_default()
}
