//! Stores that belong to another cluster, are damaged, or are full.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use crate::site::{Site, eventually, finish};

#[test]
fn a_controller_refuses_the_store_of_another() {
    let mut site = Site::start(3, 0);
    site.kill("c1");
    site.kill("c2");
    let foreign = site.path("state/proc/c2");
    let said = site.fails("muster-controller", &["-D", "--name", "c1", "--state-dir", &foreign.display().to_string()]);
    assert!(said.contains("the store belongs to controller c2, but this controller is c1"), "{said}");
}

#[test]
fn a_controller_with_a_damaged_log_repairs_itself() {
    let mut site = Site::start(3, 0);
    for number in 0..20 {
        site.run("sbatch", &["--parsable", "-H", "-J", &format!("a{number}"), "--wrap", "true"]);
    }
    site.kill("c3");
    let store = site.path("state/proc/c3");
    spoil_log(&store);
    site.start_controller("c3");
    site.run("sbatch", &["-H", "-J", "meanwhile", "--wrap", "true"]);
    eventually("it votes with a new store", || is_repaired(&site));
    let said = site.daemon("c3").said();
    assert!(said.contains(&store.join("log").display().to_string()), "{said}");
    eventually("the old store is deleted", || !store.join("set-aside").exists());
    site.kill("c1");
    site.run("sbatch", &["-H", "-J", "after", "--wrap", "true"]);
    assert_eq!(site.run("squeue", &["-h", "-o", "%i"]).lines().count(), 22, "with c1 gone its vote counts");
}

#[test]
fn a_full_disk_ends_its_controller_and_the_others_serve_until_it_has_room_again() {
    let mut site = Site::empty();
    site.configure("slurm.conf", 3, "spool", "AuthType=auth/none\nCredType=cred/none\n");
    if site.mount("state/proc/c3", "24m").is_none() {
        return;
    }
    site.bring_up(3, 0);
    // Until the leader has asked the last voter, the small disk would count for the majority, and limit the scripts.
    eventually("the leader knows all disks", || {
        let status = site.run("muster", &["status", "--json"]);
        let is_known = |value: &&str| value.trim_start().starts_with(|digit| ('1'..='9').contains(&digit));
        status.split("\"disk_free_bytes\":").skip(1).filter(is_known).count() == 3
    });
    let script = site.path("large.sh");
    let noise = noise(350_000);
    let mut accepted = 0;
    for number in 0..200 {
        if site.daemon("c3").child.try_wait().expect("it is ours").is_some() {
            break;
        }
        site.write("large.sh", &format!("#!/bin/sh\n# {number}{noise}{number}\n"));
        site.run("sbatch", &["-H", &script.display().to_string()]);
        accepted += 1;
    }
    assert!(!site.daemon("c3").ends().success());
    let said = site.daemon("c3").said();
    assert!(said.contains("No space left on device") && said.contains("state/proc/c3"), "{said}");
    site.run("sbatch", &["-H", "--wrap", "true"]);

    site.grow("512m");
    site.start_controller("c3");
    site.kill("c1");
    site.run("sbatch", &["-H", "--wrap", "true"]);
    assert_eq!(site.run("squeue", &["-h", "-o", "%i"]).lines().count(), accepted + 2, "with c1 gone its vote counts");
}

#[test]
fn rows_damaged_under_a_running_controller_are_never_served_and_are_repaired() {
    let mut site = Site::start(3, 0);
    let script = format!("#!/bin/sh\n# {}\n", noise(350_000));
    site.write("large.sh", &script);
    let id = site.run("sbatch", &["--parsable", "-H", "large.sh"]);
    let id = id.trim();
    let conf = fs::read_to_string(site.path("slurm.conf")).expect("it was written");
    let c3_alone = |line: &&str| !line.starts_with("SlurmctldHost=") || line.contains("=c3(");
    site.write("c3.conf", &(conf.lines().filter(c3_alone).collect::<Vec<_>>().join("\n") + "\n"));
    let ask_c3 = |site: &Site, what: &[&str]| {
        let mut command = site.command("timeout");
        command.args(["20", "scontrol"]).args(what).env("SLURM_CONF", site.path("c3.conf"));
        // A listing then has c3's own state. For anything else, c3 may send the command to the leader.
        finish(command.env("MUSTER_STALE", "1")).unwrap_or_default()
    };
    let c3_has_job = |site: &Site| ask_c3(site, &["show", "job", id]).contains("JobState=PENDING");
    let script_of_c3 = |site: &Site| ask_c3(site, &["write", "batch_script", id, "-"]);
    eventually("it has applied the submit", || c3_has_job(&site));
    // A stop flushes the rows into files. Rows that come from the log after the start would be read from memory.
    let store = site.path("state/proc/c3");
    let restart_and_damage = |site: &mut Site| {
        eventually("it has started with the script in a file", || {
            site.stop("c3");
            let is_flushed = fs::metadata(largest_rows(&store)).expect("it is ours").len() > 16_000;
            site.start_controller("c3");
            eventually("it serves again", || c3_has_job(site));
            is_flushed
        });
        let damaged = largest_rows(&store);
        // In place, so that the process with the open file sees it.
        if let Ok(file) = fs::File::options().write(true).open(&damaged) {
            file.write_all_at(&[0xa5; 64], 16).expect("it is ours");
        }
        damaged
    };

    let mut damaged = restart_and_damage(&mut site);
    eventually("it reads the script, and finds the damage", || {
        let answer = script_of_c3(&site);
        assert!(answer.is_empty() || answer.trim_end() == script.trim_end(), "a damaged script was served");
        let has_found = site.daemon("c3").said().contains("orruption");
        // After a start, RocksDB rewrites each new file once. It may have read this one just before the damage.
        if !answer.is_empty() && !has_found && !damaged.exists() {
            damaged = restart_and_damage(&mut site);
        }
        has_found
    });
    let said = site.daemon("c3").said();
    assert!(said.contains(&damaged.display().to_string()) && said.contains("orruption"), "{said}");

    assert_eq!(site.run("scontrol", &["write", "batch_script", id, "-"]).trim_end(), script.trim_end());
    site.run("sbatch", &["-H", "--wrap", "true"]);
    eventually("it votes with a new store", || is_repaired(&site));
    eventually("it has its rows anew", || c3_has_job(&site) && script_of_c3(&site).trim_end() == script.trim_end());
}

fn is_repaired(site: &Site) -> bool {
    site.run("muster", &["audit", "--kind", "controllers"]).contains("repaired-replica") && site.voters() == 3
}

/// Text that cannot be compressed.
fn noise(bytes: u64) -> String {
    (0..bytes).map(|at| char::from(b'a' + (at.wrapping_mul(at ^ 0x9e37_79b9) >> 7) as u8 % 26)).collect()
}

/// The largest file of the rows.
fn largest_rows(store: &Path) -> PathBuf {
    let entries = |path: &Path| fs::read_dir(path).expect("it is ours").map(|entry| entry.expect("readable").path());
    let is_rows = |path: &PathBuf| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("rows-"));
    let files = entries(store).filter(is_rows).flat_map(|rows| entries(&rows).collect::<Vec<_>>());
    let rows = files.filter(|path| path.extension().is_some_and(|ending| ending == "sst"));
    let largest = rows.max_by_key(|path| fs::metadata(path).map_or(0, |metadata| metadata.len()));
    largest.expect("rows were flushed")
}

/// Changes bytes in the middle of the newest log file.
fn spoil_log(store: &Path) {
    let files =
        fs::read_dir(store.join("log")).expect("a store has a log").map(|entry| entry.expect("readable").path());
    let logs = files.filter(|path| path.extension().is_some_and(|ending| ending == "log"));
    let largest = logs.max_by_key(|path| fs::metadata(path).map_or(0, |metadata| metadata.len()));
    let path = largest.expect("RocksDB has a log of its own");
    let mut bytes = fs::read(&path).expect("it is ours");
    let middle = bytes.len() / 2;
    bytes[middle..middle + 64].iter_mut().for_each(|byte| *byte ^= 0xff);
    fs::write(&path, bytes).expect("it is ours");
}
