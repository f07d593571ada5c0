/// Messages that are parts of a whole: every message with a field of such a type has it. In Rust they are plain fields and not options,
/// so code reads `spec.policy.account`. A part that is missing in the bytes is read as empty.
const PARTS: [&str; 10] =
    ["Identity", "Request", "Policy", "Timing", "Exec", "Notify", "StepExit", "Usage", "Suspicion", "RequestValues"];
