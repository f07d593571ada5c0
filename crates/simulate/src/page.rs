//! The report as one HTML page that needs nothing else.

use std::fmt::Write as _;

use plotters::coord::Shift;
use plotters::prelude::*;

use crate::figures::{Group, Report};
use crate::run::{JobRun, Runs};
use crate::table::table;
use crate::trace::Trace;

const SIZE: (u32, u32) = (900, 360);
/// Points of a curve.
const POINTS: usize = 400;

type Drawn = Result<(), DrawingAreaErrorKind<std::io::Error>>;
type Canvas<'a> = DrawingArea<SVGBackend<'a>, Shift>;

/// `runs` are those of each setting. `None`: a chart could not be drawn.
pub fn page(trace: &Trace, report: &Report, runs: &[Runs]) -> Option<String> {
    let charts = [
        ("How many jobs wait no longer than this", chart(|canvas| waits(canvas, trace, runs))?),
        ("Mean wait by number of CPUs", chart(|canvas| by_size(canvas, report))?),
        ("CPUs in use", chart(|canvas| in_use(canvas, runs))?),
    ];
    let mut page = "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>muster simulate</title>\n\
        <style>body{font-family:sans-serif;max-width:60em;margin:2em auto}pre{overflow-x:auto}svg{max-width:100%;height:auto}</style>\n\
        </head><body>\n<h1>muster simulate</h1>\n"
        .to_owned();
    page.push_str("<ol>\n");
    for (at, setting) in report.settings.iter().enumerate() {
        let RGBColor(red, green, blue) = color(at);
        let name = escape(&setting.setting);
        let _ = writeln!(page, "<li style=\"color:rgb({red},{green},{blue})\">{name}</li>");
    }
    page.push_str("</ol>\n");
    for (title, svg) in charts {
        let _ = writeln!(page, "<h2>{title}</h2>\n{svg}");
    }
    let _ = writeln!(page, "<h2>Figures</h2>\n<pre>{}</pre>\n</body></html>", escape(&table(report)));
    Some(page)
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

fn color(setting: usize) -> RGBColor {
    const COLORS: [RGBColor; 6] = [
        RGBColor(31, 119, 180),
        RGBColor(214, 39, 40),
        RGBColor(44, 160, 44),
        RGBColor(148, 103, 189),
        RGBColor(255, 127, 14),
        RGBColor(23, 140, 150),
    ];
    COLORS[setting % COLORS.len()]
}

fn chart(draw: impl FnOnce(&Canvas) -> Drawn) -> Option<String> {
    let mut svg = String::new();
    {
        let canvas = SVGBackend::with_string(&mut svg, SIZE).into_drawing_area();
        draw(&canvas).ok()?;
        canvas.present().ok()?;
    }
    Some(svg)
}

/// One curve for each setting, over time in hours.
fn curves(canvas: &Canvas, curves: &[Vec<(f64, f64)>], unit: &str) -> Drawn {
    let points = || curves.iter().flatten();
    let most = |of: fn(&(f64, f64)) -> f64| points().map(of).fold(1e-3, f64::max);
    let mut chart = ChartBuilder::on(canvas)
        .margin(10)
        .x_label_area_size(40)
        .y_label_area_size(70)
        .build_cartesian_2d(0.0..most(|point| point.0), 0.0..most(|point| point.1) * 1.05)?;
    chart.configure_mesh().max_light_lines(0).x_desc("hours").y_desc(unit).draw()?;
    for (at, curve) in curves.iter().enumerate() {
        chart.draw_series(LineSeries::new(curve.iter().copied(), color(at).stroke_width(2)))?;
    }
    Ok(())
}

fn waits(canvas: &Canvas, trace: &Trace, runs: &[Runs]) -> Drawn {
    let curve = |runs: &Runs| {
        let wait = |(job, run): (&crate::TraceJob, &Option<JobRun>)| Some(run.as_ref()?.start_s - job.submit_s);
        let mut waits: Vec<u64> = trace.jobs.iter().zip(&runs.jobs).filter_map(wait).collect();
        waits.sort_unstable();
        let part = |at: usize| at * waits.len().saturating_sub(1) / POINTS;
        let point = |at: usize| (waits[part(at)] as f64 / 3_600.0, 100.0 * at as f64 / POINTS as f64);
        if waits.is_empty() { Vec::new() } else { (0..=POINTS).map(point).collect() }
    };
    curves(canvas, &runs.iter().map(curve).collect::<Vec<_>>(), "% of jobs")
}

fn in_use(canvas: &Canvas, runs: &[Runs]) -> Drawn {
    let curve = |runs: &Runs| {
        let ran = runs.jobs.iter().flatten();
        let spans: Vec<(u64, u64, f64)> =
            ran.map(|run| (run.start_s, run.start_s + run.run_s, f64::from(run.cpus))).collect();
        let end_s = spans.iter().map(|(_, end, _)| *end).max().unwrap_or(0);
        let step_s = (end_s / POINTS as u64).max(1);
        let mut work = vec![0.0; POINTS + 2];
        for (start, end, cpus) in spans {
            for step in start / step_s..=(end / step_s).min(POINTS as u64 + 1) {
                let within = end.min((step + 1) * step_s).saturating_sub(start.max(step * step_s));
                work[step as usize] += cpus * within as f64 / step_s as f64;
            }
        }
        let point = |(step, cpus): (usize, f64)| (step as f64 * step_s as f64 / 3_600.0, cpus);
        work.into_iter().enumerate().map(point).collect()
    };
    curves(canvas, &runs.iter().map(curve).collect::<Vec<_>>(), "CPUs")
}

fn by_size(canvas: &Canvas, report: &Report) -> Drawn {
    let sizes: Vec<&Group> = report.groups.iter().filter(|group| group.kind == "cpus").collect();
    let hours = |mean_s: f64| mean_s / 3_600.0;
    let most = sizes.iter().flat_map(|group| &group.waits).map(|waits| hours(waits.mean_s)).fold(1e-3, f64::max);
    let mut chart = ChartBuilder::on(canvas)
        .margin(10)
        .x_label_area_size(40)
        .y_label_area_size(70)
        .build_cartesian_2d(0.0..sizes.len() as f64, 0.0..most * 1.05)?;
    let label = |at: &f64| sizes.get(*at as usize).map_or(String::new(), |group| group.name.clone());
    chart
        .configure_mesh()
        .disable_x_mesh()
        .max_light_lines(0)
        // In the middle of each group of bars.
        .x_label_offset(SIZE.0 as i32 / (2 * sizes.len().max(1) as i32) - 10)
        .x_labels(sizes.len() + 1)
        .x_label_formatter(&label)
        .x_desc("CPUs of the job")
        .y_desc("hours")
        .draw()?;
    let width = 0.8 / report.settings.len().max(1) as f64;
    for (at, group) in sizes.iter().enumerate() {
        let bar = |(setting, waits): (usize, &crate::Waits)| {
            let left = at as f64 + 0.1 + width * setting as f64;
            Rectangle::new([(left, 0.0), (left + width, hours(waits.mean_s))], color(setting).filled())
        };
        chart.draw_series(group.waits.iter().enumerate().map(bar))?;
    }
    Ok(())
}
