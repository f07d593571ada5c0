//! Values of keys that Slurm knows and this version of Muster has no counterpart for.

use super::diagnostics::{Findings, Place, Severity};
use super::value::Value;
use crate::mpi::MpiType;

/// Key, value, how grave it is, and what holds instead.
type Row = (&'static str, &'static str, Severity, &'static str);

pub(super) const UNSUPPORTED: &[Row] = &[
    ("AccountingStoreFlags", "no_stdio", Severity::Warning, "the paths of input and output are stored"),
    ("ProctrackType", "proctrack/cray_aries", Severity::Warning, "process groups are tracked"),
    ("TaskPlugin", "cray_aries", Severity::Warning, "it is left out"),
    ("TLSParameters", "load_system_certificates", Severity::Warning, "ca_cert_file alone says whom to believe"),
    ("TopologyPlugin", "topology/3d_torus", Severity::Warning, "nodes are taken in the order of the file"),
];

/// Reports a value that has no counterpart.
pub(super) fn report(key: &str, value: &Value, at: Place, findings: &mut Findings) {
    if let ("MpiDefault", Value::Text(name)) = (key, value)
        && MpiType::parse(name).is_none()
    {
        let result = "a step of several tasks needs --mpi";
        findings.unsupported(at, format!("{key}={name} is not supported by this version: {result}"));
    }
    let holds = |wanted: &str| match value {
        Value::Text(text) => text == wanted,
        Value::List(list) => list.iter().any(|item| item == wanted || item.ends_with(&format!("/{wanted}"))),
        _ => false,
    };
    for (_, unsupported, severity, instead) in UNSUPPORTED.iter().filter(|row| row.0 == key && holds(row.1)) {
        let message = format!("{key}={unsupported} is not supported by this version: {instead}");
        match severity {
            Severity::Error => findings.error(at, message),
            Severity::Warning | Severity::Note => findings.unsupported(at, message),
        }
    }
}
