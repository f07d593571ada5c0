//! What `muster-noded -G` prints.

use muster_dialect::jobid::print_ids;
use muster_model::resources::BitSet;
use muster_proto::durable::{Device, GresFound};

/// One for each device, and one for what has no files.
pub fn lines(found: &GresFound) -> impl Iterator<Item = String> {
    let or_null = |text: String| if text.is_empty() { "(null)".to_owned() } else { text };
    let line = move |device: &Device| {
        let cores = or_null(print_ids(&BitSet::from_bytes(&device.cores).iter().collect::<Vec<_>>(), 0));
        let links = or_null(device.links.iter().map(u32::to_string).collect::<Vec<_>>().join(","));
        let (name, kind, count) = (&found.name, or_null(device.r#type.clone()), device.shares.max(1));
        let (index, files) = (device.index, device.files.join(","));
        format!("Gres Name={name} Type={kind} Count={count} Index={index} File={files} Cores={cores} Links={links}")
    };
    let counted = (found.count != 0).then(|| format!("Gres Name={} Type=(null) Count={}", found.name, found.count));
    found.devices.iter().map(line).chain(counted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_device_has_a_line_with_its_cores() {
        let device = Device {
            r#type: "a100".into(),
            files: vec!["/dev/nvidia0".into()],
            cores: vec![0b1011].into(),
            ..Device::default()
        };
        let found = GresFound { name: "gpu".into(), devices: vec![device], count: 2, ..GresFound::default() };
        let first = "Gres Name=gpu Type=a100 Count=1 Index=0 File=/dev/nvidia0 Cores=0-1,3 Links=(null)";
        assert_eq!(lines(&found).collect::<Vec<_>>(), [first, "Gres Name=gpu Type=(null) Count=2"]);
    }
}
