//! `--cpu-freq` as the three numbers that JSON and Lua scripts have.

use muster_dialect::cpu_frequency::{CpuFrequency, Frequency};
use muster_proto::durable::JobSpec;

const NAMED: [(Frequency, u32); 4] = [
    (Frequency::Low, 0x8000_0001),
    (Frequency::Medium, 0x8000_0002),
    (Frequency::High, 0x8000_0003),
    (Frequency::HighM1, 0x8000_0004),
];
const USER_SPACE: &str = "UserSpace";
const GOVERNORS: [(&str, u32); 6] = [
    ("Conservative", 0x8800_0000),
    ("OnDemand", 0x8400_0000),
    ("Performance", 0x8200_0000),
    ("PowerSave", 0x8100_0000),
    (USER_SPACE, 0x8080_0000),
    ("SchedUtil", 0x8040_0000),
];
/// Numbers from here on are no kilohertz.
const FIRST_CODE: u32 = 0x8000_0000;

/// One of the three numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FrequencyPart {
    Min,
    Max,
    Governor,
}

impl FrequencyPart {
    /// `None`: the job does not set it.
    pub(crate) fn code_in(self, job: &JobSpec) -> Option<u32> {
        let request = request_of(job)?;
        match self {
            Self::Min => request.min.map(code_of),
            Self::Max => request.max.map(code_of),
            Self::Governor => {
                // A fixed frequency implies its governor.
                let name = if request.min.is_none() { request.governor.or(Some(USER_SPACE)) } else { request.governor };
                GOVERNORS.iter().find(|(known, _)| Some(*known) == name).map(|(_, code)| *code)
            }
        }
    }

    /// Returns `None` for a number without a meaning. A `code` of `None` takes the part away.
    pub(crate) fn set(self, job: &mut JobSpec, code: Option<u64>) -> Option<()> {
        let code = code.map(u32::try_from).transpose().ok()?;
        let mut request = request_of(job).unwrap_or(CpuFrequency { min: None, max: None, governor: None });
        match (self, code) {
            (Self::Min, None) => request.min = None,
            (Self::Max, None) => request.max = None,
            (Self::Governor, None) => request.governor = None,
            (Self::Min, Some(code)) => request.min = Some(frequency_of(code)?),
            (Self::Max, Some(code)) => request.max = Some(frequency_of(code)?),
            (Self::Governor, Some(code)) => request.governor = Some(GOVERNORS.iter().find(|it| it.1 == code)?.0),
        }
        job.exec.task_options.get_or_insert_default().cpu_frequency = self.completed(request).to_string();
        Some(())
    }

    /// A script writes one number at a time, but the stored text has to be a valid option after each.
    fn completed(self, mut request: CpuFrequency) -> CpuFrequency {
        match (request.min, request.max, request.governor) {
            (Some(_), None, _) => request.max = Some(Frequency::High),
            (None, Some(_), Some(USER_SPACE)) => request.governor = None,
            (None, Some(_), Some(_)) => request.min = Some(Frequency::Low),
            _ => {}
        }
        let has_wrong_order = request.min.is_some() && CpuFrequency::parse(&request.to_string()).is_err();
        if has_wrong_order && self == Self::Min {
            request.max = request.min;
        } else if has_wrong_order {
            request.min = request.max;
        }
        request
    }
}

fn request_of(job: &JobSpec) -> Option<CpuFrequency> {
    CpuFrequency::parse(&job.exec.task_options.as_ref()?.cpu_frequency).ok()
}

fn code_of(frequency: Frequency) -> u32 {
    match frequency {
        Frequency::Khz(kilohertz) => kilohertz,
        named => NAMED.iter().find(|it| it.0 == named).map_or(0, |it| it.1),
    }
}

fn frequency_of(code: u32) -> Option<Frequency> {
    if (1..FIRST_CODE).contains(&code) {
        return Some(Frequency::Khz(code));
    }
    NAMED.iter().find(|it| it.1 == code).map(|it| it.0)
}
