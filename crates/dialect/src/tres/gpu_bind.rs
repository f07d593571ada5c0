//! `--gpu-bind`: which of the GPUs of a step each task sees. Source: srun(1).

use std::ops::RangeInclusive;

use thiserror::Error;

/// Tasks are counted on each node, from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GpuBind {
    /// `none`: each task sees all.
    None,
    /// `closest`: those near the cores of the task.
    Closest,
    /// `single:N`: so many tasks share one GPU, a near one if possible.
    Single(u32),
    /// `per_task:N`: each task has so many, near ones if possible.
    PerTask(u32),
    /// `map:…` and `mask:…`, also with `_gpu`: masks of GPU numbers, each for so many tasks. The list repeats.
    Masks(Vec<(u128, u32)>),
}

/// Why a text is no [`GpuBind`].
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("Invalid --gpu-bind argument: {0}")]
pub struct GpuBindError(String);

impl GpuBind {
    /// If the value begins with this, each task prints its binding.
    pub const VERBOSE: &str = "verbose,";

    /// Reads the value of the option.
    pub fn parse(text: &str) -> Result<Self, GpuBindError> {
        let text = text.strip_prefix(Self::VERBOSE).unwrap_or(text);
        let bind = match text.split_once(':') {
            None if text == "none" => Some(Self::None),
            None if text == "closest" => Some(Self::Closest),
            Some(("single", tasks)) => count(tasks).map(Self::Single),
            Some(("per_task", gpus)) => count(gpus).map(Self::PerTask),
            Some(("map" | "map_gpu", list)) => masks(list, |id| 1_u128.checked_shl(number(id, 10)?.try_into().ok()?)),
            Some(("mask" | "mask_gpu", list)) => masks(list, |mask| number(mask, 16)),
            _ => None,
        };
        bind.ok_or_else(|| GpuBindError(text.to_owned()))
    }

    /// Those of `gpus` that the task with this number on its node sees. Empty: the binding names none of them.
    /// `is_near` takes the numbers of a task and of a GPU.
    #[must_use]
    pub fn of_task(&self, task: usize, gpus: &[u32], is_near: impl Fn(usize, u32) -> bool) -> Vec<u32> {
        let all = gpus.iter().copied();
        match self {
            Self::None => all.collect(),
            Self::Closest if all.clone().any(|gpu| is_near(task, gpu)) => {
                all.filter(|gpu| is_near(task, *gpu)).collect()
            }
            Self::Closest => all.collect(),
            Self::Single(tasks) => {
                // When every GPU has its tasks, the next round begins.
                let round = (gpus.len() * *tasks as usize).max(1);
                in_turn(task - task % round..=task, gpus, 1, *tasks, is_near)
            }
            Self::PerTask(each) => in_turn(0..=task, gpus, *each as usize, 1, is_near),
            Self::Masks(list) => {
                let each = list.iter().flat_map(|(mask, tasks)| std::iter::repeat_n(*mask, *tasks as usize));
                let mask = each.cycle().nth(task).unwrap_or(0);
                all.filter(|gpu| mask.checked_shr(*gpu).is_some_and(|bits| bits & 1 == 1)).collect()
            }
        }
    }
}

/// Each of `tasks` takes `each` GPUs that have fewer than `tasks_max` tasks, the near ones first. Returns those of the last task.
fn in_turn(
    tasks: RangeInclusive<usize>,
    gpus: &[u32],
    each: usize,
    tasks_max: u32,
    is_near: impl Fn(usize, u32) -> bool,
) -> Vec<u32> {
    let mut loads = vec![0; gpus.len()];
    let mut taken = Vec::new();
    for task in tasks {
        taken = (0..gpus.len()).filter(|at| loads[*at] < tasks_max).collect();
        taken.sort_by_cached_key(|at| !is_near(task, gpus[*at]));
        taken.truncate(each);
        taken.iter().for_each(|at| loads[*at] += 1);
    }
    taken.into_iter().map(|at| gpus[at]).collect()
}

fn count(text: &str) -> Option<u32> {
    text.parse().ok().filter(|count| *count > 0)
}

fn number(text: &str, radix: u32) -> Option<u128> {
    let (digits, radix) = text.strip_prefix("0x").map_or((text, radix), |digits| (digits, 16));
    u128::from_str_radix(digits, radix).ok()
}

/// `A*2,B`
fn masks(list: &str, mask: impl Fn(&str) -> Option<u128>) -> Option<GpuBind> {
    let item = |item: &str| {
        let (value, tasks) = item.split_once('*').unwrap_or((item, "1"));
        mask(value).zip(tasks.parse().ok())
    };
    list.split(',')
        .map(item)
        .collect::<Option<Vec<_>>>()
        .filter(|all| all.iter().any(|(_, tasks)| *tasks != 0))
        .map(GpuBind::Masks)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_get_the_gpus_that_slurm_gives_them() {
        let of = |text| {
            format!(
                "{:?}",
                [0, 1, 2]
                    .map(|task| GpuBind::parse(text).unwrap().of_task(task, &[0, 1], |task, gpu| gpu as usize == task))
            )
        };
        assert_eq!(of("verbose,closest"), "[[0], [1], [0, 1]]");
        assert_eq!(of("single:2"), "[[0], [1], [0]]");
        assert_eq!(of("per_task:1"), "[[0], [1], []]");
        assert_eq!(of("map_gpu:1*2,0"), "[[1], [1], [0]]");
        assert_eq!([of("map:1*2,0"), of("mask:0x3,1")], [of("map_gpu:1*2,0"), of("mask_gpu:0x3,1")]);
        assert_eq!(of("map_gpu:5,0"), "[[], [0], []]");
        assert_eq!(of("mask_gpu:0x3,1"), "[[0, 1], [0], [0, 1]]");
    }

    #[test]
    fn near_gpus_come_first_and_otherwise_the_lowest() {
        let of = |text, is_near: fn(usize, u32) -> bool| {
            [0, 1, 2, 3].map(|task| GpuBind::parse(text).unwrap().of_task(task, &[0, 1], is_near)).concat()
        };
        assert_eq!(of("single:2", |_, _| false), [0, 0, 1, 1]);
        assert_eq!(of("single:1", |_, _| false), [0, 1, 0, 1]);
        assert_eq!(of("single:2", |task, gpu| (task < 2) == (gpu == 1)), [1, 1, 0, 0]);
        assert_eq!(of("per_task:1", |_, gpu| gpu == 1), [1, 0]);
    }

    #[test]
    fn other_texts_are_refused() {
        for text in ["", "bogus", "single:0", "per_task", "map_gpu:", "map_gpu:128", "mask_gpu:1*0"] {
            assert_eq!(GpuBind::parse(text), Err(GpuBindError(text.to_owned())));
        }
    }
}
