//! Golden bytes of all messages: a sample of every message, and the number of every enum value.
//!
//! `durable.tsv` has what disks contain: its lines stay forever. `wire.tsv` has what programs send to
//! each other: a line may go two releases after its message changed. A new message or field needs a new
//! line; the failing test prints it.

mod known;
mod levels;
mod sample;

use std::collections::BTreeMap;

use known::KNOWN;
use prost::encoding::{self, DecodeContext};
use protox::prost_reflect::{DescriptorPool, Kind, MessageDescriptor};
use sample::samples;

const DURABLE: &str = include_str!("durable.tsv");
const WIRE: &str = include_str!("wire.tsv");

fn contracts() -> DescriptorPool {
    let folder = env!("CARGO_MANIFEST_DIR");
    let names = ["durable", "wire"].into_iter().flat_map(|part| {
        let entries = std::fs::read_dir(format!("{folder}/{part}")).expect("the contract is there");
        entries.map(move |entry| format!("{part}/{}", entry.expect("it is read").file_name().display()))
    });
    let set = protox::compile(names.collect::<Vec<_>>(), [folder]).expect("valid protobuf");
    DescriptorPool::from_file_descriptor_set(set).expect("whole")
}

/// Lines as (name, bytes) or (name, `=` and number).
fn golden() -> Vec<(&'static str, &'static str)> {
    DURABLE.lines().chain(WIRE.lines()).map(|line| line.split_once('\t').expect("NAME<tab>BYTES")).collect()
}

/// Every enum value, and `=` its number.
fn values(pool: &DescriptorPool) -> Vec<(String, String)> {
    let all = pool.all_enums().flat_map(|of| of.values().collect::<Vec<_>>());
    all.map(|value| (value.full_name().to_owned(), format!("={}", value.number()))).collect()
}

/// The encoded message without the fields that have been removed and marked `reserved`, at any depth.
fn without_reserved(message: &MessageDescriptor, mut rest: &[u8]) -> Vec<u8> {
    let mut kept = Vec::new();
    while !rest.is_empty() {
        let field = rest;
        let (number, wire_type) = encoding::decode_key(&mut rest).expect("valid");
        if let Some(Kind::Message(inner)) = message.get_field(number).map(|field| field.kind()) {
            let mut value = Vec::new();
            encoding::bytes::merge(wire_type, &mut value, &mut rest, DecodeContext::default()).expect("valid");
            encoding::bytes::encode(number, &without_reserved(&inner, &value), &mut kept);
            continue;
        }
        encoding::skip_field(wire_type, number, &mut rest, DecodeContext::default()).expect("valid");
        if !message.reserved_ranges().any(|range| range.contains(&number)) {
            kept.extend(&field[..field.len() - rest.len()]);
        }
    }
    kept
}

#[test]
fn every_message_and_value_of_today_has_its_golden_line() {
    let pool = contracts();
    let mut lines: Vec<(String, String)> =
        pool.all_messages().filter(|message| !message.is_map_entry()).flat_map(|message| samples(&message)).collect();
    lines.extend(values(&pool));
    let golden = golden();
    let missing = lines.iter().filter(|(name, hex)| !golden.contains(&(name, hex)));
    // Lines are added, and never replaced.
    let (mut durable, mut wire) = (DURABLE.to_owned(), WIRE.to_owned());
    for (name, hex) in missing {
        let file = if name.starts_with("muster.durable.") { &mut durable } else { &mut wire };
        *file += &format!(
            "{name}	{hex}
"
        );
    }
    muster_golden::expect_file(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/durable.tsv"), &durable);
    muster_golden::expect_file(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/wire.tsv"), &wire);
}

#[test]
fn bytes_of_every_version_are_read_and_written_as_they_were() {
    let pool = contracts();
    let known: BTreeMap<&str, known::Again> = KNOWN.iter().copied().collect();
    for (name, hex) in golden().into_iter().filter(|(_, hex)| !hex.starts_with('=')) {
        // An alternative belongs to the message that its name begins with.
        let of = if known.contains_key(name) { name } else { name.rsplit_once('.').map_or(name, |(of, _)| of) };
        let again = known.get(of).unwrap_or_else(|| panic!("{name} is of no message of today"));
        let written = again(&hex::decode(hex).unwrap()).unwrap_or_else(|why| panic!("{name}: {why}"));
        let message = pool.get_message_by_name(of).expect("known");
        assert_eq!(written, without_reserved(&message, &hex::decode(hex).unwrap()), "{name}");
    }
}

#[test]
fn numbers_of_values_stay() {
    let now = values(&contracts());
    for (name, number) in golden().into_iter().filter(|(_, number)| number.starts_with('=')) {
        let today = now.iter().find(|(of, _)| of == name).map(|(_, number)| number.as_str());
        assert_eq!(today, Some(number), "{name}");
    }
}

#[test]
fn every_message_of_the_contracts_is_read_by_a_type_here() {
    let pool = contracts();
    let messages = pool.all_messages().filter(|message| !message.is_map_entry());
    let mut named: Vec<String> = messages.map(|message| message.full_name().to_owned()).collect();
    let mut known: Vec<&str> = KNOWN.iter().map(|(name, _)| *name).collect();
    named.sort_unstable();
    known.sort_unstable();
    assert_eq!(named, known, "tests/golden/known.rs lists them");
}

#[test]
fn a_field_that_changed_its_number_is_found() {
    let file = |body: &str| {
        let file = format!("syntax = \"proto3\"; package p; message M {{ {body} }}");
        let set =
            protox::Compiler::with_file_resolver(OneFile(file)).open_file("m.proto").unwrap().file_descriptor_set();
        let pool = DescriptorPool::from_file_descriptor_set(set).unwrap();
        samples(&pool.get_message_by_name("p.M").unwrap())
    };
    let before = file("uint32 job = 1; uint32 node = 2;");
    assert_eq!(before, [("p.M".to_owned(), "08101017".to_owned())]);
    assert_ne!(file("uint32 job = 2; uint32 node = 1;"), before);
}

struct OneFile(String);

impl protox::file::FileResolver for OneFile {
    fn open_file(&self, name: &str) -> Result<protox::file::File, protox::Error> {
        protox::file::File::from_source(name, &self.0)
    }
}
