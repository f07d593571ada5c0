//! Command lines that convert nothing. `scenarios/formats/` converts the recorded data.

use std::process::Command;

#[test]
fn a_wrong_command_line_is_refused_by_its_cause_and_writes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir(folder.path().join("empty")).unwrap();
    std::fs::write(folder.path().join("text"), "some other file\n").unwrap();
    for (words, error) in [
        ("", "name a store or a snapshot. Try \"muster-migrate --help\""),
        ("--fast empty", "invalid option '--fast'"),
        ("missing", "missing was not converted: No such file or directory (os error 2)"),
        ("empty", "empty was not converted: empty: holds no state of any cluster"),
        (
            "text",
            "text was not converted: a snapshot needs the name of a new file: muster-migrate SNAPSHOT NEW_SNAPSHOT",
        ),
        ("text new", "text was not converted: this is not a snapshot of Muster"),
        ("text text", "text was not converted: text exists already"),
        (
            "empty new",
            "empty was not converted: name one store, or a snapshot and a new file. Try \"muster-migrate --help\"",
        ),
    ] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_muster-migrate"));
        let output = command.args(words.split_whitespace()).current_dir(folder.path()).output().unwrap();
        let printed = (output.status.code(), output.stdout, String::from_utf8(output.stderr).unwrap());
        assert_eq!(printed, (Some(1), Vec::new(), format!("muster-migrate: error: {error}\n")), "{words}");
    }
    let count = |name: &str| std::fs::read_dir(folder.path().join(name)).unwrap().count();
    assert_eq!((count("."), count("empty")), (2, 0));
}
