//! The query of sshare: which associations, and how they are shown.

use muster_dialect::format::parse_widths;
use muster_dialect::options::Parsed;
use muster_fields::records::{Share, share_columns};
use muster_fields::text::{Listing, Titles};
use muster_proto::wire::ListShares;

use crate::connect::{Reporter, own_name};
use crate::listing::{Notation, Options, QueryError, words};

const FORMAT: &str = "Account,User,RawShares,NormShares,RawUsage,EffectvUsage,FairShare";
const FORMAT_LONG: &str = "Account,User,RawShares,NormShares,RawUsage,NormUsage,EffectvUsage,FairShare,LevelFS,\
    GrpTRESMins,TRESRunMins";

/// See the module.
pub(super) struct ShareQuery {
    pub(super) notation: Option<Notation>,
    /// Empty: all accounts.
    accounts: Vec<String>,
    /// Empty: all users.
    users: Vec<String>,
    /// `-U`: only users.
    is_flat: bool,
    pub(super) listing: Listing<Share>,
}

impl ShareQuery {
    pub(super) fn read(options: Options<'_>) -> Result<Self, QueryError> {
        let parsed = options.parsed;
        let accounts = options.words("accounts", "").iter().map(|name| name.to_lowercase()).collect();
        Ok(Self {
            notation: Notation::read(parsed)?,
            accounts,
            users: users(parsed),
            is_flat: parsed.has("Users"),
            listing: listing(options)?,
        })
    }

    pub(super) fn question(&self) -> ListShares {
        ListShares { accounts: self.accounts.clone(), users: self.users.clone(), only_users: self.is_flat }
    }

    /// `-v`
    pub(super) fn explain(&self, reporter: Reporter) {
        for (what, names) in [("Users", &self.users), ("Accounts", &self.accounts)] {
            reporter.bare(&format!("{what} requested:"));
            let all = ["all".to_owned()];
            let names = if names.is_empty() { &all[..] } else { &names[..] };
            names.iter().for_each(|name| reporter.bare(&format!("\t: {name}")));
        }
    }

    pub(super) fn shown(&self, shares: impl Iterator<Item = Share>) -> Vec<Share> {
        let mut shown: Vec<Share> = shares.filter(|share| !self.is_flat || !share.info.user.is_empty()).collect();
        if self.is_flat {
            shown.iter_mut().for_each(|share| share.info.depth = 0);
        }
        shown
    }
}

/// The last of `-a` and `-u` counts. Without them, it is the caller.
fn users(parsed: &Parsed) -> Vec<String> {
    let last = parsed.options.iter().rfind(|found| matches!(found.means(), "all" | "users"));
    match last {
        None => vec![own_name()],
        Some(found) => found.value.as_deref().map_or_else(Vec::new, words),
    }
}

fn listing(options: Options<'_>) -> Result<Listing<Share>, QueryError> {
    let parsed = options.parsed;
    let own = options.text("format", "").map(str::to_owned);
    let mut format = parse_widths(&own.unwrap_or_else(|| built_in(parsed)), share_columns);
    if let Some(name) = format.unknown.first() {
        return Err(QueryError::Value(format!("Invalid field requested: \"{name}\"")));
    }
    let [ended, separated] = ["parsable", "parsable2"].map(|option| parsed.has(option));
    if ended || separated {
        format = format.separated("|", !separated);
    }
    let titles = match () {
        () if parsed.has("noheader") => Titles::None,
        () if ended || separated => Titles::Names,
        () => Titles::Underlined,
    };
    Ok(Listing { format, order: Vec::new(), titles, dated: false })
}

fn built_in(parsed: &Parsed) -> String {
    let format = if parsed.has("long") { FORMAT_LONG } else { FORMAT };
    if parsed.has("partition") { format.replace("User,", "User,Partition,") } else { format.to_owned() }
}
