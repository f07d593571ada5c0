use proptest::prelude::*;

use super::*;

/// Letter, name, title and text.
type Field = &'static (char, &'static str, &'static str, &'static str);

const FIELDS: [(char, &str, &str, &str); 6] = [
    ('i', "JobID", "JOBID", "420"),
    ('j', "Name", "NAME", "abcdefghijklmnop"),
    ('T', "State", "STATE", "PENDING"),
    ('Q', "Priority", "PRIORITY", "7"),
    ('P', "Partition", "PARTITION", "debug*"),
    ('t', "StateCompact", "STATE", "idle"),
];

fn letter(letter: char) -> Option<Field> {
    FIELDS.iter().find(|field| field.0 == letter)
}

fn name(name: &str) -> Option<Field> {
    FIELDS.iter().find(|field| field.1.eq_ignore_ascii_case(name))
}

fn columns(text: &str) -> Vec<Column<Field>> {
    let column = |field: Field| Column {
        field,
        width: Width::Fixed(8),
        right: field.0 != 'i',
        suffix: " ".to_owned(),
        marks_cut: true,
    };
    if text == "ALL" { FIELDS.iter().map(column).collect() } else { name(text).map(column).into_iter().collect() }
}

/// Header and one line, `|` at their ends.
fn shown(format: &Format<Field>) -> String {
    format!("{}|\n{}|", format.header(|field| field.2), format.row(|field| field.3.to_owned()))
}

#[test]
fn users_formats_are_read_as_squeue_reads_them() {
    for (text, lines) in [
        ("foo %i bar", "foo JOBID bar|\nfoo 420 bar|"),
        ("%5j|%.5j|%05j", "NAME | NAME|NAME |\nabcde|abcde|abcde|"),
        ("%%i %i", "JOBID JOBID|\n420 420|"),
        ("%", "|\n|"),
        ("x", "x|\nx|"),
        ("", "|\n|"),
        ("%i%j", "JOBIDNAME|\n420abcdefghijklmnop|"),
        ("%.20j%i", "                NAMEJOBID|\n    abcdefghijklmnop420|"),
        ("%.j|", "NAME||\nabcdefghijklmnop||"),
        ("%1j%2j", "NNA|\naab|"),
        ("%.3i %j", "JOB NAME|\n420 abcdefghijklmnop|"),
    ] {
        let format = parse_letters(text, letter);
        assert_eq!(shown(&format), lines, "{text}");
        assert!(format.unknown.is_empty());
    }
}

#[test]
fn unknown_letters_stay_and_are_named() {
    let format = parse_letters("%Q %-5j|%&|%.5.3j|%6", letter);
    assert_eq!(format.header(|field| field.2), "PRIORITY %-5j|%&|%.5.3j|%6");
    assert_eq!(format.unknown, ["-", "&", ".", ""]);
    assert_eq!(parse_letters("%#P", letter).unknown, ["#"]);
}

#[test]
fn built_in_columns_fit_the_longest_text() {
    let mut format = parse_built_in("%#P %6t", letter);
    format.fit(|field| (field.0 == 'P').then_some(11));
    assert_eq!(shown(&format), "PARTITION   STATE |\ndebug*      idle  |");
    format = parse_built_in("%.#P", letter);
    assert_eq!(shown(&format), "PARTITION|\n   debug*|");
}

#[test]
fn names_have_widths_and_separators() {
    for (text, lines) in [
        ("jobid", "JOBID               |\n420                 |"),
        ("jobid:10,name:5,state", "JOBID     NAME STATE               |\n420       abcdePENDING             |"),
        ("JobID:.10,name:.5", "     JOBID NAME|\n       420abcde|"),
        ("jobid:10_,name:5| ,state:x", "JOBID     _NAME | STATEx|\n420       _abcde| PENDINGx|"),
        ("jobid,", "JOBID               |\n420                 |"),
        ("jobid: ,name:5", "JOBID NAME |\n420 abcde|"),
        ("jobid:0,name:5", "JOBIDNAME |\n420abcde|"),
        ("jobid:|,name:5", "JOBID|NAME |\n420|abcde|"),
        ("Name:4,JOBID:8", "NAMEJOBID   |\nabcd420     |"),
    ] {
        assert_eq!(shown(&parse_names(text, name)), lines, "{text}");
    }
    let format = parse_names("job,jobid ,name:4", name);
    assert_eq!((shown(&format).as_str(), format.unknown.len()), ("NAME|\nabcd|", 2));
}

#[test]
fn saccts_widths_choose_the_side_and_mark_what_is_cut() {
    for (text, lines) in [
        ("jobid%5", "JOBID |\n  420 |"),
        ("jobid%-5", "JOBID |\n420   |"),
        ("jobid%x,name%0", "JOBID        NAME |\n420      abcdefg+ |"),
        ("state%-5,name%1", "STATE N |\nPEND+ + |"),
    ] {
        assert_eq!(shown(&parse_widths(text, columns)), lines, "{text}");
    }
    assert_eq!(parse_widths("jobid%3,name%1", columns).dashes(), "--- - ");
    assert_eq!(parse_widths("ALL,nosuch", columns).unknown, ["nosuch"]);
    let format = || parse_widths("jobid,state%3", columns);
    assert_eq!(shown(&format().separated("|", false)), "JOBID|STATE|\n420|PENDING|");
    assert_eq!(shown(&format().separated(";", true)), "JOBID;STATE;|\n420;PENDING;|");
}

proptest! {
    #[test]
    fn no_format_panics(text in "[%.#0-9ijPé:, |]{0,30}") {
        let _ = shown(&parse_letters(&text, letter));
        let _ = shown(&parse_names(&text, name));
        let _ = shown(&parse_widths(&text, columns));
    }
}
