//! When: limits, begin, deadline, dependencies, priority, and the signal before the end.

use muster_dialect::date;
use muster_dialect::options::Opt;
use muster_dialect::options::Takes::{No, Optional, Required};
use muster_dialect::signal::Warning;
use muster_dialect::time::TimeLimit;
use muster_proto::durable::{JobField, JobSpec, UpdateJob, WarnSignal};

use super::dependency;
use super::field::{ALL, Input, RequestField, option, put};
use super::json_form::JsonForm;
use super::lua_member::lua_count;
use super::option_error::OptionError;
use super::time_limit::LimitChange;
use super::update_keys::seconds;

pub(super) const FIELDS: &[RequestField] = &[
    option(ALL, Opt::short('b', "begin", Required).about("time", "do not start before this time"))
        .inherited()
        .spelt_if_absent("Unknown")
        .json("begin_time", JsonForm::Time)
        .parsed(begin)
        .update_with(&["St[artTime]", "El[igibleTime]"], update_begin),
    option(ALL, Opt::long("deadline", Required).about("time", "remove the job if it cannot end by then"))
        .inherited()
        .spelt_if_absent("Unknown")
        .json("deadline", JsonForm::Time)
        .parsed(deadline)
        .update(&["Dea[dline]"], JobField::Deadline),
    option(ALL, Opt::long("delay-boot", Required).about("minutes", "how long to wait for nodes that need no reboot"))
        .inherited()
        .spelt_as_limit()
        .lua(lua_count!("delay_boot", Long, Unspecified, timing.delay_boot_s))
        .variables(&["SBATCH_DELAY_BOOT", "SALLOC_DELAY_BOOT", "SLURM_DELAY_BOOT"])
        .parsed(|job, input| limit_s(input).map(|seconds| job.timing.delay_boot_s = seconds))
        .update_with(&["Delay[Boot]"], |update, input| {
            put(update, JobField::DelayBoot, seconds(input.text()), |job, delay_s| job.timing.delay_boot_s = delay_s)
        }),
    option(
        ALL,
        Opt::short('d', "dependency", Required).about("type:jobid[:jobid...]", "wait for what happens to other jobs"),
    )
    .inherited()
    .json("dependency", JsonForm::Text)
    .variables(&["SLURM_DEPENDENCY"])
    .parsed(dependency::set)
    .update_with(&["D[ependency]"], dependency::update),
    option(ALL, Opt::short('H', "hold", No).about("", "submit the job held"))
        .inherited()
        .spelt_if_absent("unset")
        .json("hold", JsonForm::Flag)
        .flag(|job| &mut job.policy.hold),
    option(ALL, Opt::long("nice", Optional).about("n", "lower the priority of the job"))
        .inherited()
        .spelt_if_absent("-2")
        .spelt_if_bare("100")
        .json("nice", JsonForm::Number)
        .parsed(nice)
        .update(&["Ni[ce]"], JobField::Nice),
    option(ALL, Opt::long("priority", Required).about("n", "priority of the job; for administrators only"))
        .inherited()
        .spelt_if_absent("0")
        .json("priority", JsonForm::Number)
        .parsed(priority)
        .update_with(&["Pr[iority]"], update_priority),
    option(
        ALL,
        Opt::long("signal", Required)
            .about("[B:|R:]signal[@seconds]", "send this signal so long before the time limit"),
    )
    .inherited()
    .spelt_if_absent("0@0")
    .variables(&["SBATCH_SIGNAL", "SALLOC_SIGNAL", "SLURM_SIGNAL"])
    .parsed(warning),
    option(ALL, Opt::short('t', "time", Required).about("limit", "time limit: minutes, h:m:s or d-h:m:s"))
        .inherited()
        .spelt_as_limit()
        .json("time_limit", JsonForm::Minutes)
        .variables(&["SBATCH_TIMELIMIT", "SALLOC_TIMELIMIT", "SLURM_TIMELIMIT"])
        .parsed(|job, input| limit_s(input).map(|seconds| job.timing.time_limit_s = Some(seconds)))
        .update_with(&["TimeL[imit]"], update_limit),
    option(ALL, Opt::long("time-min", Required).about("limit", "shortest time limit that will do"))
        .inherited()
        .spelt_as_limit()
        .json("time_minimum", JsonForm::Minutes)
        .parsed(|job, input| limit_s(input).map(|seconds| job.timing.time_min_s = seconds))
        .update(&["TimeM[in]"], JobField::TimeMin),
    RequestField::without_option().update_with(&["ResetAccrueTime"], |update, input| {
        put(update, JobField::ResetAccrueTime, input.value.is_none().then_some(()), |_, ()| ())
    }),
    RequestField::without_option().update_with(&["SiteF[actor]"], |update, input| {
        let factor = input.text().parse().ok().filter(|factor: &i32| i64::from(*factor).abs() <= NICE_MAX);
        put(update, JobField::SiteFactor, factor, |job, n| job.policy.site_factor = n)
    }),
];

/// The bounds of `--nice` and of `SiteFactor`.
const NICE_MAX: i64 = 2_147_483_645;

/// A limit as messages have it.
fn limit_s(input: &Input<'_>) -> Result<u32, OptionError> {
    TimeLimit::parse_request(input.text()).map(TimeLimit::to_field).map_err(|_| OptionError::Specification(input.name))
}

fn update_limit(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    let (field, seconds) = match LimitChange::parse(input.text())? {
        LimitChange::To(seconds) => (JobField::TimeLimit, seconds),
        LimitChange::More(seconds) => (JobField::TimeLimitMore, seconds),
        LimitChange::Less(seconds) => (JobField::TimeLimitLess, seconds),
    };
    put(update, field, Some(seconds), |job, seconds| job.timing.time_limit_s = Some(seconds))
}

impl Input<'_> {
    /// The value as a date, in milliseconds since the epoch.
    pub fn instant_ms(&self) -> Result<u64, OptionError> {
        let now = i64::try_from(self.now_ms / 1000).unwrap_or(i64::MAX);
        let found = date::parse(self.text(), now, &(self.zone)());
        let seconds = found.map_err(|error| OptionError::Date { option: self.name, line: error.to_string() })?;
        Ok(u64::try_from(seconds).unwrap_or(0).saturating_mul(1000))
    }
}

/// A begin that is not in the future is "now", which is 0.
fn begin(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    job.timing.begin_ms = Some(input.instant_ms()?).filter(|ms| *ms > input.now_ms).unwrap_or(0);
    Ok(())
}

fn update_begin(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    put(update, JobField::Begin, input.instant_ms().ok(), |job, ms| job.timing.begin_ms = ms)
}

fn deadline(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    input.instant_ms().map(|ms| job.timing.deadline_ms = ms)
}

/// `TOP` means "the site decides", as in Slurm.
fn priority(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    job.policy.priority = match input.text().parse::<i64>() {
        Ok(value) if value < 0 => return Err(OptionError::Usage("Priority must be >= 0".into())),
        Ok(value) if value >= i64::from(u32::MAX) => {
            return Err(OptionError::Usage(format!("Priority must be < {}", u32::MAX)));
        }
        Ok(value) => u32::try_from(value).ok(),
        Err(_) if input.text().eq_ignore_ascii_case("TOP") => None,
        Err(_) => return Err(OptionError::Specification("priority")),
    };
    Ok(())
}

fn update_priority(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    let priority = match input.text().to_ascii_uppercase().as_str() {
        "INFINITE" | "UNLIMITED" => Some(u32::MAX - 1),
        text => text.parse().ok(),
    };
    put(update, JobField::Priority, priority, |job, priority| job.policy.priority = Some(priority))
}

fn nice(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let range = || OptionError::Usage(format!("Invalid --nice value, out of range (+/- {NICE_MAX})"));
    let nice = input.value.map_or(Ok(100), str::parse::<i64>).map_err(|_| OptionError::Specification("nice"))?;
    job.policy.nice = i32::try_from(nice).ok().filter(|n| i64::from(*n).abs() <= NICE_MAX).ok_or_else(range)?;
    Ok(())
}

fn warning(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let warning = Warning::parse(input.text()).map_err(|_| OptionError::Specification("signal"))?;
    let (signal, seconds_before, batch_only) = (warning.signal.into(), warning.seconds, warning.batch_only);
    job.timing.warn = Some(WarnSignal { signal, seconds_before, batch_only });
    Ok(())
}

#[cfg(test)]
mod tests {
    use muster_dialect::time::UNLIMITED_S;

    use super::super::tests::{NOW_MS, job};
    use super::*;

    #[test]
    fn zero_minutes_is_no_limit() {
        let limit = |line| job(line).map(|job| job.timing.time_limit_s);
        assert_eq!(limit("-t0"), Ok(Some(UNLIMITED_S)));
        assert_eq!(limit("-t1-0"), Ok(Some(86_400)));
        assert_eq!(limit("-t1:2:3:4"), Err(OptionError::Specification("time")));
    }

    #[test]
    fn priorities_and_niceness_are_bounded() {
        let policy = |line| job(line).map(|job| (job.policy.priority, job.policy.nice));
        assert_eq!(policy("--priority=100 --nice"), Ok((Some(100), 100)));
        assert_eq!(policy("--priority=-1"), Err(OptionError::Usage("Priority must be >= 0".into())));
        assert_eq!(policy("--nice=-20"), Ok((None, -20)));
        assert!(policy("--nice=99999999999").is_err());
    }

    #[test]
    fn a_begin_in_the_past_is_now_and_nonsense_says_where() {
        let begin = |line| job(line).map(|job| job.timing.begin_ms);
        assert_eq!([begin("-bnow+1hour"), begin("-bnow-1hour")], [Ok(NOW_MS + 3_600_000), Ok(0)]);
        assert!((1..NOW_MS).contains(&job("--deadline=2001-01-01").unwrap().timing.deadline_ms));
        let line = "Invalid time specification (pos=0): nosuch".to_owned();
        assert_eq!(begin("-bnosuch"), Err(OptionError::Date { option: "begin", line }));
    }
}
