//! `--mail-type`: the events for which a job's user gets a mail. A bit set with Slurm's values.

pub const BEGIN: u32 = 1 << 0;
pub const END: u32 = 1 << 1;
pub const FAIL: u32 = 1 << 2;
pub const REQUEUE: u32 = 1 << 3;
pub const TIME_LIMIT: u32 = 1 << 4;
pub const TIME_LIMIT_90: u32 = 1 << 5;
pub const TIME_LIMIT_80: u32 = 1 << 6;
pub const TIME_LIMIT_50: u32 = 1 << 7;
pub const STAGE_OUT: u32 = 1 << 8;
/// A mail for each task, not for the array as a whole.
pub const ARRAY_TASKS: u32 = 1 << 9;
pub const INVALID_DEPEND: u32 = 1 << 10;
/// The site's warning about idle GPUs. No `--mail-type` asks for it.
pub const IDLE_GPUS: u32 = 1 << 30;
/// The value of `ALL`: all events that happen only once.
pub const ALL: u32 = BEGIN | END | FAIL | REQUEUE | STAGE_OUT | INVALID_DEPEND;

/// Percentages of the time limit, ascending, with their events.
pub const MARKS: [(u32, u32); 3] = [(50, TIME_LIMIT_50), (80, TIME_LIMIT_80), (90, TIME_LIMIT_90)];

const TYPES: [(&str, u32); 13] = [
    ("NONE", 0),
    ("INVALID_DEPEND", INVALID_DEPEND),
    ("BEGIN", BEGIN),
    ("END", END),
    ("FAIL", FAIL),
    ("REQUEUE", REQUEUE),
    ("TIME_LIMIT", TIME_LIMIT),
    ("TIME_LIMIT_90", TIME_LIMIT_90),
    ("TIME_LIMIT_80", TIME_LIMIT_80),
    ("TIME_LIMIT_50", TIME_LIMIT_50),
    ("STAGE_OUT", STAGE_OUT),
    ("ARRAY_TASKS", ARRAY_TASKS),
    ("ALL", ALL),
];

/// Reads a list. Unknown words are ignored, as in Slurm. `None`: no word is known.
#[must_use]
pub fn parse(text: &str) -> Option<u32> {
    let known = |word: &str| TYPES.iter().find(|(name, _)| name.eq_ignore_ascii_case(word.trim()));
    text.split(',').filter_map(known).map(|(_, bits)| *bits).reduce(|set, bits| set | bits)
}

/// The words of a set, as scontrol shows them.
#[must_use]
pub fn print(set: u32) -> String {
    let words = TYPES.iter().filter(|(name, bits)| *bits != 0 && *name != "ALL" && set & bits == *bits);
    let words: Vec<&str> = words.map(|(name, _)| *name).collect();
    if words.is_empty() { "NONE".to_owned() } else { words.join(",") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_are_sets_and_one_known_word_is_enough() {
        assert_eq!(parse("BEGIN,end"), Some(3));
        assert_eq!(parse("ALL,X"), Some(0x50f));
        assert_eq!(parse("NOSUCH"), None);
        assert_eq!(parse("NONE"), Some(0));
        assert_eq!(print(END | FAIL), "END,FAIL");
        assert_eq!(print(0), "NONE");
    }
}
