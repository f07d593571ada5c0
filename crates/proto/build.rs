//! Compiles the .proto files with a compiler written in Rust, so that building Muster needs no `protoc`.

use protox::prost_reflect::prost_types::{DescriptorProto, FileDescriptorSet};

include!("parts.rs");

/// `FieldDescriptorProto.Label.LABEL_REQUIRED`
const REQUIRED: i32 = 2;
/// `FieldDescriptorProto.Type.TYPE_ENUM`
const ENUM: i32 = 14;

fn main() {
    let files = [
        "durable/job.proto",
        "durable/accounting.proto",
        "durable/adoption.proto",
        "durable/automation.proto",
        "durable/buffer.proto",
        "durable/command.proto",
        "durable/energy.proto",
        "durable/fence_probe.proto",
        "durable/recovery.proto",
        "durable/history.proto",
        "durable/joining.proto",
        "durable/import.proto",
        "durable/power.proto",
        "durable/profile.proto",
        "durable/program.proto",
        "durable/record.proto",
        "durable/refusal.proto",
        "durable/repair.proto",
        "durable/reservation.proto",
        "durable/row.proto",
        "durable/run_values.proto",
        "wire/auth.proto",
        "wire/client.proto",
        "wire/joining.proto",
        "wire/node.proto",
        "wire/relay.proto",
        "wire/replica.proto",
    ];
    for file in files.iter().chain(&["parts.rs"]) {
        println!("cargo:rerun-if-changed={file}");
    }
    let mut set = protox::compile(files, ["."]).expect("the contracts are valid protobuf");
    write_nested_fields(&set);
    let messages = set.file.iter_mut().flat_map(|file| &mut file.message_type);
    for field in messages.flat_map(|message| &mut message.field) {
        let is_alternative = field.oneof_index.is_some();
        if !is_alternative
            && field.type_name().strip_prefix(".muster.durable.").is_some_and(|name| PARTS.contains(&name))
        {
            field.label = Some(REQUIRED);
        }
    }
    let services = std::env::var_os("CARGO_FEATURE_SERVICE").is_some();
    tonic_prost_build::configure()
        .build_client(services)
        .build_server(services)
        .btree_map(".")
        .bytes(".")
        .boxed(".muster.durable.Exec.task_options")
        .boxed(".muster.durable.Request.placement_options")
        .boxed(".muster.durable.StepSpec.sizing")
        .boxed(".muster.durable.JobSpec.tuning")
        .boxed(".muster.durable.JobSpec.alternatives")
        // In memory the spec is kept outside of the row. Boxed, the empty field takes 8 bytes.
        .boxed(".muster.durable.JobRow.spec")
        .boxed(".muster.durable.JobRow.claim")
        .boxed(".muster.durable.JobRow.purged_tasks")
        .boxed(".muster.durable.JobRow.buffer")
        .boxed(".muster.durable.JobSpec.burst_buffer")
        .boxed(".muster.durable.JobRow.imported")
        .boxed(".muster.durable.StepProgress.imported")
        .boxed(".muster.durable.StepSpec.het")
        .boxed(".muster.durable.StepSpec.srun_files")
        .boxed(".muster.durable.NodeRow.feature_state")
        .boxed(".muster.durable.NodeRow.energy")
        .boxed(".muster.durable.Attempt.asked_size")
        .boxed(".muster.durable.Attempt.billed_as")
        .boxed(".muster.durable.Attempt.interruption")
        .boxed(".muster.durable.Attempt.profile")
        .boxed(".muster.durable.Attempt.launch_error")
        .boxed(".muster.durable.Attempt.idle_gpus")
        .boxed(".muster.durable.Attempt.early_end")
        .boxed(".muster.durable.RecordReleased.profile")
        .boxed(".muster.durable.StepProgress.first_failure")
        .boxed(".muster.durable.StepExit.first_failure")
        .boxed(".muster.durable.JobRow.recovery")
        .boxed(".muster.durable.JobRow.run_values")
        .boxed(".muster.durable.NodeRow.fault_record")
        .boxed(".muster.durable.OutboxRow.interruption")
        .boxed(".muster.wire.ReplicaList.automation")
        .boxed(".muster.wire.ListHistory.conditions")
        .boxed(".muster.durable.Answer.coded")
        .boxed(".muster.durable.AuditRow.coded")
        // The queue of each session has room for 32 messages from the start.
        .boxed(".muster.wire.ToNode.body.order")
        .boxed(".muster.wire.ToNode.body.heartbeat_ack")
        .compile_fds(set)
        .expect("code generation writes to OUT_DIR");
}

/// Writes the tables of `src/field_levels.rs`.
fn write_nested_fields(set: &FileDescriptorSet) {
    let mut messages = Vec::new();
    for file in set.file.iter().filter(|file| file.package() == "muster.durable") {
        add_messages(".muster.durable", &file.message_type, &mut messages);
    }
    let index = |name: &str| messages.iter().position(|(known, _)| known == name);
    let mut rows = String::new();
    for (_, message) in &messages {
        let nested = message.field.iter().filter_map(|field| match index(field.type_name()) {
            Some(inner) => Some(format!("({}, Nested::Message({inner})),", field.number())),
            None => (field.r#type == Some(ENUM)).then(|| format!("({}, Nested::Enum),", field.number())),
        });
        rows += &format!("&[{}],\n", nested.collect::<String>());
    }
    let command = index(".muster.durable.Command").expect("command.proto has it");
    let code = format!("const COMMAND: usize = {command};\nconst MESSAGES: &[&[(u32, Nested)]] = &[\n{rows}];\n");
    let folder = std::path::PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    std::fs::write(folder.join("nested_fields.rs"), code).expect("OUT_DIR is writable");
}

/// Adds each message with its full name, and the messages that are declared in it.
fn add_messages<'a>(scope: &str, messages: &'a [DescriptorProto], all: &mut Vec<(String, &'a DescriptorProto)>) {
    for message in messages {
        let name = format!("{scope}.{}", message.name());
        add_messages(&name, &message.nested_type, all);
        all.push((name, message));
    }
}
