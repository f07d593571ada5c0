//! Typed words, and the difference between a stored version and a new one.

use crate::conf::extensions::ExtensionFile;
use crate::conf::parameters::{self, ALL, Word, WordType};
use crate::conf::{Kind, Parsed, Source, Stored, Support, global_keys, parse};

fn stored(lines: &str, others: &[(&str, &str)]) -> Parsed {
    let root = format!("ClusterName=c\nSlurmctldHost=a\nNodeName=a\nPartitionName=p Nodes=a\n{lines}\n");
    let all = [("slurm.conf", &root[..])].into_iter().chain(others.iter().copied());
    let files: Vec<_> = all.map(|(name, text)| (format!("/e/{name}"), text.to_owned())).collect();
    parse(&Stored(&files), "/e/slurm.conf")
}

fn check_script(file: &ExtensionFile) -> Result<(), String> {
    if file.text == "broken" { Err("no Lua".to_owned()) } else { Ok(()) }
}

fn errors(parsed: Parsed) -> String {
    let proposed = parsed.proposed(None, check_script);
    assert_eq!(proposed.config.is_some(), proposed.errors().is_empty());
    proposed.errors().join("\n")
}

fn with(word: &Word, value: &str) -> Parsed {
    let needed = if word.name.starts_with("muster_snapshot") { "muster_snapshot_dir=/b," } else { "" };
    let equals = if value.is_empty() { "" } else { "=" };
    stored(&format!("{}={needed}{}{equals}{value}", word.key, word.name), &[])
}

/// A right value, and wrong ones.
fn samples(takes: WordType) -> (String, Vec<String>) {
    let (right, wrong): (&str, &[&str]) = match takes {
        WordType::Number(least, most) => {
            let beyond = [i128::from(least) - 1, i128::from(most) + 1].map(|it| it.to_string());
            return (most.to_string(), [beyond.to_vec(), vec!["1O".to_owned(), String::new()]].concat());
        }
        WordType::Flag => ("", &["no"]),
        WordType::FlagOrNumbers => ("48+79", &["4O", "48+", "48:79"]),
        WordType::FlagOrNumber => ("", &["x"]),
        WordType::Port | WordType::PortOrNone => ("7000", &["682O", "0", "65536", ""]),
        WordType::PortRange => ("7-8", &["8-7", "7"]),
        WordType::Time => ("1-0", &["0", "daily"]),
        WordType::Choice(choices) => (choices[0], &["perhaps", ""]),
        WordType::Text => ("x", &[""]),
        WordType::AbsolutePath | WordType::Sensor => ("/x", &["x", ""]),
        WordType::Url => ("https://%n/", &["host", "ftp://host"]),
        WordType::Hosts => ("a+login[1-2]", &["a+login[2-x]", ""]),
    };
    (right.to_owned(), wrong.iter().map(ToString::to_string).collect())
}

#[test]
fn each_row_belongs_to_a_list_of_options() {
    // This key takes the words of any switch plug-in.
    for word in ALL.iter().filter(|word| word.key != "SwitchParameters") {
        let key = global_keys().iter().find(|key| key.name == word.key).unwrap();
        assert_eq!((key.kind, key.support), (Kind::Options, Support::Acted), "{}", word.name);
    }
}

#[test]
fn each_word_takes_right_values_and_names_wrong_ones() {
    for word in ALL {
        assert!(word.default.is_empty() || word.takes.accepts(word.default), "{}", word.name);
        let (right, wrong) = samples(word.takes);
        assert_eq!(errors(with(word, &right)), "", "{}", word.name);
        assert_eq!(with(word, &right).config.unwrap().word(word), Some(&right[..]), "{}", word.name);
        for value in wrong {
            let parsed = with(word, &value);
            let named = parsed.diagnostics.iter().filter(|found| found.message.contains(word.name));
            assert_ne!(named.count(), 0, "{}={value}", word.name);
            if word.if_wrong.is_some() {
                let config = parsed.config.as_ref().expect("a stored version stays valid");
                assert_eq!(config.word(word).unwrap_or_default(), word.default, "{}={value}", word.name);
            }
            assert_eq!(errors(parsed).contains(word.name), word.is_own(), "{}={value}", word.name);
        }
    }
}

#[test]
fn a_port_that_is_taken_is_refused() {
    for (word, port, owner) in [
        (parameters::REPLICA_PORT, "6817", "SlurmctldPort"),
        (parameters::REPLICA_PORT, "6818", "node a"),
        (parameters::REST_PORT, "6820", "between controllers"),
    ] {
        assert!(errors(with(&word, port)).ends_with(owner), "{port}");
    }
}

#[test]
fn a_stored_value_that_no_daemon_could_start_with_is_not_used() {
    for value in ["682O", "6817"] {
        assert_eq!(with(&parameters::REPLICA_PORT, value).config.unwrap().replica_port(), 6820);
    }
}

#[test]
fn a_stored_wrong_word_of_tls_gives_the_strictest_value() {
    let config = stored("TLSParameters=muster_clients=mutal,muster_migrate=dail", &[]).config.unwrap();
    assert_eq!(Vec::from_iter(config.tls_parameters), [("muster_clients".to_owned(), "mutual".to_owned())]);
}

#[test]
fn a_place_that_the_receiver_of_the_feed_cannot_use_is_refused() {
    let with_place = |plugin, place| stored(&format!("JobCompType=jobcomp/{plugin}\nJobCompLoc={place}"), &[]);
    for place in ["h", "h:9200/slurm/_doc", "HTTPS://me:***@h/i/_create?a=b", "http://[::1]/i", "http://[::1]:9200"] {
        assert_eq!(errors(with_place("elasticsearch", place)), "", "{place}");
    }
    for place in ["/var/log/jobs", "ftp://h/i", "http://", "http://h:92OO/i", "http://h:/i", "http://me:a^b@h/i"] {
        assert!(errors(with_place("elasticsearch", place)).contains("JobCompLoc must be a URL"), "{place}");
    }
    for plugin in ["filetxt", "script"] {
        assert!(with_place(plugin, "jobs").config.is_some(), "a stored version stays valid");
        assert!(errors(with_place(plugin, "jobs")).ends_with("JobCompLoc must be an absolute path"), "{plugin}");
    }
}

#[test]
fn a_fault_that_is_in_force_does_not_block_another_change() {
    let in_force = with(&parameters::LUA_SECONDS, "abc");
    let passes = |lines| stored(lines, &[]).proposed(Some(&in_force), check_script).config.is_some();
    assert!(passes("KillWait=7\nSlurmctldParameters=muster_lua_seconds=abc"));
    assert!(!passes("SlurmctldParameters=muster_lua_seconds=abd"));
}

#[test]
fn a_broken_file_is_refused_and_stays_valid_if_it_is_stored() {
    for (line, name, text) in [
        ("NodeFeaturesPlugins=node_features/helpers", "helpers.conf", "Feture=a"),
        ("JobSubmitPlugins=lua", "job_submit.lua", "broken"),
        ("CliFilterPlugins=lua", "cli_filter.lua", "broken"),
        ("BurstBufferType=burst_buffer/lua", "burst_buffer.conf", "DenyUser=a"),
        ("", "topology.yaml", "- x: 1"),
    ] {
        let parsed = stored(line, &[(name, text)]);
        assert!(parsed.config.is_some(), "{name}");
        assert!(errors(parsed).starts_with(&format!("/e/{name}:")), "{name}");
    }
}

#[test]
fn a_file_that_cannot_be_read_is_refused() {
    struct Unreadable;
    impl Source for Unreadable {
        fn read(&self, _: &str) -> Result<String, String> {
            Ok("ClusterName=c\nSlurmctldHost=a\nJobSubmitPlugins=lua\n".to_owned())
        }
        fn read_if_present(&self, path: &str) -> Result<Option<String>, String> {
            if path.ends_with("job_submit.lua") { Err("no rights".to_owned()) } else { Ok(None) }
        }
    }
    assert_eq!(errors(parse(&Unreadable, "/e/slurm.conf")), "/e/job_submit.lua:0:0: error: cannot read: no rights");
}
