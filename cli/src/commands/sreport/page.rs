//! The text of a report: its head, titles and lines.

use muster_dialect::format::{Format, Piece, Width, parse_widths};
use muster_dialect::tres::TresName;
use muster_dialect::{date, time};
use muster_proto::durable::usage_subject::Kind;

use super::columns::{ReportColumn, ReservationField, Take, columns, default_format, size_columns};
use super::kind::ReportKind;
use super::query::ReportQuery;
use super::rows::{ReportRow, rows};
use super::sums::{Amounts, Sums};
use super::units::Units;
use crate::connect::{local, proper_name, zone};
use crate::listing::{Options, QueryError};

const LINE: usize = 80;
/// Not reported for the cluster, because jobs that share a node would count it several times.
const NOT_OF_SITE: &str = "node";
/// Its amounts are watt-seconds, so `-t hours` shows watt-hours.
const ENERGY: &str = "energy";

/// A row for one resource.
struct Line<'a> {
    cluster: &'a str,
    row: &'a ReportRow,
    tres: &'a str,
    /// What the cluster had of it. For sizes of jobs and reservations: what the row has.
    total: u64,
    /// What all nodes have used.
    total_joules: u64,
}

/// What a report shows of one cluster. It is far less than the sums from which it is made.
pub(super) struct ClusterRows {
    cluster: String,
    rows: Vec<ReportRow>,
    /// Empty: the cluster tracks none of the resources that were asked for.
    tres: Vec<String>,
    totals: Amounts,
}

impl ClusterRows {
    pub(super) fn new(query: &ReportQuery, sums: &Sums, cluster: &str) -> Self {
        let tres = chosen_tres(query, &sums.tracked);
        let totals = sums.of_site(Kind::Total);
        let has_rows = query.kind == ReportKind::Reservations || !totals.is_empty() || !sums.used.is_empty();
        let rows = match tres.first() {
            Some(first) if has_rows => rows(query.kind, sums, &query.conditions, first),
            _ => Vec::new(),
        };
        Self { cluster: cluster.to_owned(), rows, tres, totals }
    }

    fn lines<'a>(&'a self, query: &ReportQuery) -> Vec<Line<'a>> {
        let of_reservations = query.kind == ReportKind::Reservations;
        let line = |row: &'a ReportRow, tres: &'a String| {
            let is_own_total = query.kind.is_of_sizes() || of_reservations;
            let total = if is_own_total { all(row, tres) } else { amount(&self.totals, tres) };
            Line { cluster: &self.cluster, row, tres, total, total_joules: amount(&self.totals, ENERGY) }
        };
        let lines = self.rows.iter().flat_map(|row| self.tres.iter().map(move |tres| line(row, tres)));
        lines.filter(|line| !of_reservations || line.total != 0).collect()
    }
}

/// The text, and names of columns that there are not.
pub(super) fn page(
    query: &ReportQuery,
    clusters: &[ClusterRows],
    options: Options<'_>,
) -> Result<(String, Vec<String>), QueryError> {
    if !clusters.is_empty() && clusters.iter().all(|cluster| cluster.tres.is_empty()) {
        return Err(QueryError::Fatal("No valid TRES given".to_owned()));
    }
    let lines: Vec<Line<'_>> = clusters.iter().flat_map(|cluster| cluster.lines(query)).collect();
    let mut format = format(query);
    let [ended, separated] = ["parsable", "parsable2"].map(|option| options.parsed.has(option));
    match ended || separated {
        true => format = format.separated("|", !separated),
        false => widen(&mut format, &lines, query),
    }
    let mut text = String::new();
    if !options.parsed.has("noheader") {
        text += &head(query);
        text += &(format.header(|column| &column.header) + "\n");
        text += &if ended || separated { String::new() } else { format.dashes() + "\n" };
    }
    for lines in lines.chunk_by(|a, b| a.cluster == b.cluster) {
        let of_lines: u64 = lines.iter().map(|line| line.total).sum();
        for line in lines {
            text += &(format.row(|column| cell(query, column, line, of_lines)) + "\n");
        }
    }
    Ok((text, format.unknown))
}

fn amount(amounts: &Amounts, tres: &str) -> u64 {
    amounts.get(tres).copied().unwrap_or(0)
}

fn joules(row: &ReportRow) -> u64 {
    row.used.first().map_or(0, |used| amount(used, ENERGY))
}

fn all(row: &ReportRow, tres: &str) -> u64 {
    row.used.iter().map(|used| amount(used, tres)).sum()
}

/// The resources of `-T` that the site tracks; without it, CPUs.
fn chosen_tres(query: &ReportQuery, tracked: &[String]) -> Vec<String> {
    let of_site = query.kind == ReportKind::Utilization;
    let is_shown = |name: &&String| !of_site || *name != NOT_OF_SITE;
    match &query.tres[..] {
        [] if query.kind == ReportKind::Reservations => tracked.to_vec(),
        [] => vec!["cpu".to_owned()],
        [all] if all.eq_ignore_ascii_case("all") => tracked.iter().filter(is_shown).cloned().collect(),
        names => {
            let names = names.iter().filter_map(|name| Some(TresName::parse(name)?.to_string()));
            names.filter(|name| tracked.contains(name)).collect()
        }
    }
}

fn format(query: &ReportQuery) -> Format<ReportColumn> {
    let (kind, conditions) = (query.kind, &query.conditions);
    let default = default_format(kind, !query.tres.is_empty());
    let text = conditions.format.as_deref().unwrap_or(&default);
    let mut format = parse_widths(text, |name| columns(kind, conditions.is_tree, name));
    if kind.is_of_sizes() {
        format.pieces.extend(size_columns(conditions).into_iter().map(Piece::Column));
    }
    format
}

/// Columns of times are as wide as their longest number of seconds.
fn widen(format: &mut Format<ReportColumn>, lines: &[Line<'_>], query: &ReportQuery) {
    for piece in &mut format.pieces {
        let Piece::Column(column) = piece else { continue };
        let (Take::Time(_) | Take::Energy, Width::Fixed(width)) = (column.field.take, column.width) else { continue };
        let longest = match column.field.take {
            Take::Time(at) => lines.iter().map(|line| amount(&line.row.used[at], line.tres)).max().unwrap_or(0),
            _ => lines.iter().map(|line| joules(line.row)).max().unwrap_or(0),
        };
        column.width = Width::Fixed(query.units.width(width).max(longest.to_string().len()));
    }
}

fn head(query: &ReportQuery) -> String {
    let title = match query.kind {
        ReportKind::AccountsByUser => "Cluster/Account/User Utilization".to_owned(),
        ReportKind::UsersByAccount => "Cluster/User/Account Utilization".to_owned(),
        ReportKind::UsersByWckey => "Cluster/User/WCKey Utilization".to_owned(),
        ReportKind::WckeysByUser => "Cluster/WCKey/User Utilization".to_owned(),
        ReportKind::Utilization => "Cluster Utilization".to_owned(),
        ReportKind::TopUsers => format!("Top {} Users", query.conditions.top_count.unwrap_or(10)),
        ReportKind::AccountsByQos => "Cluster/Account/QOS Utilization".to_owned(),
        ReportKind::Reservations => "Reservation Utilization".to_owned(),
        ReportKind::JobSizes | ReportKind::JobSizesByAccountAndWckey => "Job Sizes".to_owned(),
        ReportKind::JobSizesByWckey => "Job Sizes by Wckey".to_owned(),
    };
    let at = |seconds: u64| date::iso(i64::try_from(seconds).unwrap_or(i64::MAX), &zone());
    let period = format!("{} - {}", at(query.start_s), at(query.end_s - 1));
    let length = match query.kind {
        ReportKind::Utilization | ReportKind::Reservations => String::new(),
        _ => format!(" ({} secs)", query.end_s - query.start_s),
    };
    let of = if query.tres.is_empty() && query.kind != ReportKind::Reservations { "CPU " } else { "TRES " };
    let (what, of) = if query.kind.is_of_sizes() { ("Time", "") } else { ("Usage", of) };
    let unit = match query.conditions.counts_jobs {
        true => "Units are in number of jobs ran".to_owned(),
        false => format!("{what} reported in {}", query.units.title(of)),
    };
    let line = "-".repeat(LINE);
    format!("{line}\n{title} {period}{length}\n{unit}\n{line}\n")
}

/// `of_lines`: the sum of all totals of the line's cluster.
fn cell(query: &ReportQuery, column: &ReportColumn, line: &Line<'_>, of_lines: u64) -> String {
    let (row, units) = (line.row, query.units);
    match column.take {
        Take::Cluster => line.cluster.to_owned(),
        Take::Account if query.conditions.is_tree => format!("{:depth$}{}", "", row.account, depth = row.depth),
        Take::Account => row.account.clone(),
        Take::Login => row.login.clone(),
        Take::Proper if row.login.is_empty() => String::new(),
        Take::Proper => proper_name(&row.login),
        Take::Qos => row.qos.clone(),
        Take::Reservation(field) => reservation_cell(field, line),
        Take::Wckey => row.wckey.clone(),
        Take::TresName => line.tres.to_owned(),
        Take::TresCount if query.kind == ReportKind::Utilization => {
            (line.total / (query.end_s - query.start_s)).to_string()
        }
        Take::TresCount => "0".to_owned(),
        Take::Energy => units.text(joules(row), line.total_joules),
        Take::Time(at) => units.text(amount(&row.used[at], line.tres), line.total),
        Take::Total => units.text(line.total, line.total),
        Take::Part => Units::PERCENT.text(line.total, of_lines),
    }
}

fn reservation_cell(field: ReservationField, line: &Line<'_>) -> String {
    let record = &line.row.reservation;
    let length_s = record.end_s - record.start_s;
    match field {
        ReservationField::Associations => record.associations(),
        ReservationField::End => local(record.end_s * 1_000),
        ReservationField::Flags => record.flags(),
        ReservationField::Id => record.time.reservation.to_string(),
        ReservationField::Name => record.time.name.clone(),
        ReservationField::Nodes => record.time.nodes.clone(),
        ReservationField::Start => local(record.start_s * 1_000),
        ReservationField::TotalTime => time::long(length_s),
        ReservationField::TresCount => (line.total / length_s).to_string(),
        ReservationField::TresTime => time::long(line.total),
    }
}
