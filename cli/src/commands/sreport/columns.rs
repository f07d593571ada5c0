//! The columns of reports.

use muster_dialect::format::{Column, Width};

use super::conditions::Conditions;
use super::kind::{ReportKind, means};
use super::rows::sizes;

/// Where a column takes its text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Take {
    Cluster,
    Account,
    Login,
    Proper,
    Wckey,
    Qos,
    Reservation(ReservationField),
    TresName,
    TresCount,
    /// One of the row's usages.
    Time(usize),
    /// Nothing measures it.
    Energy,
    /// The sum of the row's usages.
    Total,
    /// All usages of the row as a part of the cluster.
    Part,
}

/// A column that only reservations have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReservationField {
    Associations,
    End,
    Flags,
    Id,
    Name,
    Nodes,
    Start,
    TotalTime,
    TresCount,
    TresTime,
}

/// A column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ReportColumn {
    pub(super) header: String,
    pub(super) take: Take,
}

/// Name, title, width.
type Known = (&'static str, &'static str, usize, Take);

const OF_USAGE: &[Known] = &[
    ("accounts", "Account", 15, Take::Account),
    ("clusters", "Cluster", 9, Take::Cluster),
    ("energy", "Energy", 8, Take::Energy),
    ("login", "Login", 9, Take::Login),
    ("proper", "Proper Name", 15, Take::Proper),
    ("qos", "QOS", 12, Take::Qos),
    ("trescount", "TRES Count", 10, Take::TresCount),
    ("tresname", "TRES Name", 14, Take::TresName),
    ("used", "Used", 8, Take::Time(0)),
    ("wckey", "WCKey", 15, Take::Wckey),
];

const OF_UTILIZATION: &[Known] = &[
    ("allocated", "Allocated", 8, Take::Time(0)),
    ("clusters", "Cluster", 9, Take::Cluster),
    ("down", "Down", 8, Take::Time(1)),
    ("idle", "Idle", 8, Take::Time(3)),
    ("overcommitted", "Over Comm", 8, Take::Time(6)),
    ("planneddown", "PLND Down", 8, Take::Time(2)),
    ("planned", "Planned", 8, Take::Time(4)),
    ("reported", "Reported", 8, Take::Time(5)),
    ("trescount", "TRES Count", 10, Take::TresCount),
    ("tresname", "TRES Name", 14, Take::TresName),
];

const OF_RESERVATIONS: &[Known] = &[
    ("allocated", "Allocated", 20, Take::Time(0)),
    ("associations", "Associations", 15, Take::Reservation(ReservationField::Associations)),
    ("clusters", "Cluster", 9, Take::Cluster),
    ("end", "End", 19, Take::Reservation(ReservationField::End)),
    ("flags", "Flags", 20, Take::Reservation(ReservationField::Flags)),
    ("idle", "Idle", 20, Take::Time(1)),
    ("name", "Name", 9, Take::Reservation(ReservationField::Name)),
    ("nodes", "Nodes", 15, Take::Reservation(ReservationField::Nodes)),
    ("reservationid", "Id", 8, Take::Reservation(ReservationField::Id)),
    ("start", "Start", 19, Take::Reservation(ReservationField::Start)),
    ("totaltime", "TotalTime", 9, Take::Reservation(ReservationField::TotalTime)),
    ("trescount", "TRES count", 10, Take::Reservation(ReservationField::TresCount)),
    ("tresname", "TRES Name", 14, Take::TresName),
    ("trestime", "TRES Time", 9, Take::Reservation(ReservationField::TresTime)),
];

/// The format of a report without `format=`. `with_tres`: `-T` was given.
pub(super) fn default_format(kind: ReportKind, with_tres: bool) -> String {
    let (names, used) = match kind {
        ReportKind::Utilization => ("clusters", "allocated,down,planneddown,idle,planned,reported"),
        ReportKind::AccountsByUser => ("clusters,accounts,login,proper", "used"),
        ReportKind::UsersByAccount | ReportKind::TopUsers => ("clusters,login,proper,accounts", "used"),
        ReportKind::UsersByWckey => ("clusters,login,proper,wckey", "used"),
        ReportKind::WckeysByUser => ("clusters,wckey,login,proper", "used"),
        ReportKind::AccountsByQos => ("clusters,accounts,qos", "used"),
        ReportKind::Reservations => return "clusters,name,start,end,tresname,allocated,idle".to_owned(),
        ReportKind::JobSizesByAccountAndWckey => ("clusters,accounts%-20", ""),
        ReportKind::JobSizes => ("clusters,accounts", ""),
        ReportKind::JobSizesByWckey => ("clusters,wckey", ""),
    };
    let has_energy = matches!(
        kind,
        ReportKind::AccountsByUser | ReportKind::UsersByAccount | ReportKind::TopUsers | ReportKind::AccountsByQos
    );
    let tres = if with_tres && !kind.is_of_sizes() { ",tresname" } else { "" };
    let energy = if has_energy && !with_tres { ",energy" } else { "" };
    format!("{names}{tres},{used}{energy}")
}

/// The column of a name, which may be abbreviated.
pub(super) fn columns(kind: ReportKind, is_tree: bool, name: &str) -> Vec<Column<ReportColumn>> {
    let known = match kind {
        ReportKind::Utilization => OF_UTILIZATION,
        ReportKind::Reservations => OF_RESERVATIONS,
        _ => OF_USAGE,
    };
    let exact = known.iter().find(|(known, ..)| known.eq_ignore_ascii_case(name));
    let found = exact.or_else(|| known.iter().find(|(known, ..)| means(name, known, 1)));
    let found = found.map(|(_, header, width, take)| match take {
        Take::Account if kind.is_of_sizes() => column(header, 9, *take),
        Take::Wckey if kind.is_of_sizes() => column("Wckey", 9, *take),
        Take::Account if is_tree => Column { right: false, ..column(header, 20, *take) },
        take => column(header, *width, *take),
    });
    found.into_iter().collect()
}

/// The columns of `sizesbyaccount` after those that were asked for.
pub(super) fn size_columns(conditions: &Conditions) -> Vec<Column<ReportColumn>> {
    let titles = size_titles(conditions);
    let all = titles.iter().enumerate().map(|(at, title)| column(title, 13, Take::Time(at)));
    all.chain([column("Total Count", 11, Take::Total), column("% of cluster", 12, Take::Part)]).collect()
}

fn size_titles(conditions: &Conditions) -> Vec<String> {
    if let Some(sizes) = &conditions.individual_sizes {
        return sizes.iter().map(|size| format!("{size} CPUs")).collect();
    }
    let sizes = sizes(conditions);
    let title = |at: usize| {
        let from = if at == 0 { 0 } else { sizes[at - 1] };
        sizes.get(at).map_or_else(|| format!(">= {from} CPUs"), |next| format!("{from}-{} CPUs", next - 1))
    };
    (0..=sizes.len()).map(title).collect()
}

fn column(header: &str, width: usize, take: Take) -> Column<ReportColumn> {
    let field = ReportColumn { header: header.to_owned(), take };
    Column { field, width: Width::Fixed(width), right: true, suffix: " ".to_owned(), marks_cut: true }
}
