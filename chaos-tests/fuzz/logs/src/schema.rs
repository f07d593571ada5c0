//! The stored messages in the text format of protobuf.

use std::sync::LazyLock;

use anyhow::{Context, Result};
use muster_model::cluster::{Row, Table};
use muster_proto::durable::{Batch, Command};
use muster_proto::field_levels::NUMBERS_PER_LEVEL;
use prost::Message;
use protox::prost_reflect::{DescriptorPool, DynamicMessage, FieldDescriptor, MessageDescriptor, Value};

static MESSAGES: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../crates/proto");
    let files =
        protox::compile(["durable/row.proto", "durable/record.proto"], [folder]).expect("crates/proto/ compiles");
    DescriptorPool::from_file_descriptor_set(files).expect("the imports are included")
});

/// Reads the commands of a `Batch`, without the fields that a program of this feature level does not know.
pub(crate) fn parse_commands(text: &str, level: u32) -> Result<Vec<Command>> {
    let mut batch = DynamicMessage::parse_text_format(descriptor("Batch"), text).with_context(|| text.to_owned())?;
    clear_newer_fields(&mut batch, level);
    Ok(batch.transcode_to::<Batch>()?.commands)
}

/// Returns the names of all commands of this feature level.
pub(crate) fn command_names(level: u32) -> Vec<String> {
    let command = descriptor("Command");
    let bodies = command.fields().filter(|field| field.containing_oneof().is_some() && !is_newer(field, level));
    bodies.map(|field| field.name().to_owned()).collect()
}

/// Returns the name of the command in an entry: `submit_job`.
pub(crate) fn command_name(batch: &Batch) -> String {
    let bytes = Command { body: batch.commands[0].body.clone(), ..Command::default() }.encode_to_vec();
    let (number, _) = prost::encoding::decode_key(&mut bytes.as_slice()).expect("a command has a body");
    descriptor("Command").get_field(number).expect("the body is a field").name().to_owned()
}

/// Returns the text of a message whose type has this name.
pub(crate) fn text(name: &str, message: &impl Message) -> String {
    let decoded = DynamicMessage::decode(descriptor(name), message.encode_to_vec().as_slice());
    decoded.expect("the message has this type").to_text_format()
}

/// Returns a line for each field of a row. The fields of rare tables are shown by their numbers.
pub(crate) fn row_lines(row: &Row) -> Vec<String> {
    const MESSAGES_OF_TABLES: [(Table, &str); 9] = [
        (Table::Meta, "MetaRow"),
        (Table::Nodes, "NodeRow"),
        (Table::Jobs, "JobRow"),
        (Table::History, "JobRow"),
        (Table::Requests, "RequestRow"),
        (Table::Steps, "StepRecord"),
        (Table::Records, "RecordRow"),
        (Table::Audit, "AuditRow"),
        (Table::Calls, "CallRow"),
    ];
    // `SkipEntry` has no fields, so all fields are unknown to it.
    let name = MESSAGES_OF_TABLES.iter().find(|(table, _)| *table == row.table).map_or("SkipEntry", |(_, name)| name);
    let text = match row.value.as_deref().map(|bytes| DynamicMessage::decode(descriptor(name), bytes)) {
        None => "deleted".to_owned(),
        Some(Ok(message)) => {
            let options = protox::prost_reflect::text_format::FormatOptions::new();
            message.to_text_format_with_options(&options.pretty(true).skip_unknown_fields(false))
        }
        Some(Err(_)) => format!("{:02x?}", row.value),
    };
    text.lines().map(|line| format!("{:?}: {}", row.table, line.trim())).collect()
}

fn descriptor(name: &str) -> MessageDescriptor {
    MESSAGES.get_message_by_name(&format!("muster.durable.{name}")).expect("a stored message has this name")
}

fn is_newer(field: &FieldDescriptor, level: u32) -> bool {
    u64::from(field.number()) / NUMBERS_PER_LEVEL > u64::from(level)
}

fn clear_newer_fields(message: &mut DynamicMessage, level: u32) {
    let fields: Vec<_> = message.fields().map(|(field, _)| field).collect();
    for field in fields {
        if is_newer(&field, level) {
            message.clear_field(&field);
            continue;
        }
        let values = match message.get_field_mut(&field) {
            Value::List(values) => values.as_mut_slice(),
            value => std::slice::from_mut(value),
        };
        for inner in values.iter_mut().filter_map(Value::as_message_mut) {
            clear_newer_fields(inner, level);
        }
    }
}
