//! Golden bytes for messages that no .proto file has, as lines of `NAME<tab>BYTES`. For the tests of the crates that
//! define them.
//!
//! A line is added and never changed: the bytes of every version must decode, and encode to the same bytes again.
//! `cargo xtask verify` reports messages and fields without a line.

use prost::{DecodeError, Message};

/// A current message with all fields set, or one alternative of it, named `NAME.alternative`.
pub struct Sample {
    name: String,
    hex: String,
    again: fn(&[u8]) -> Result<Vec<u8>, DecodeError>,
}

impl Sample {
    /// Named after its type.
    pub fn of<M: Message + Default>(message: &M) -> Self {
        let path = std::any::type_name::<M>();
        let name = path.rsplit("::").next().unwrap_or(path).to_owned();
        let again = |bytes: &[u8]| Ok(M::decode(bytes)?.encode_to_vec());
        Self { name, hex: hex::encode(message.encode_to_vec()), again }
    }

    /// One of several samples of the same message.
    pub fn alternative<M: Message + Default>(name: &str, message: &M) -> Self {
        let whole = Self::of(message);
        Self { name: format!("{}.{name}", whole.name), ..whole }
    }

    fn message(&self) -> &str {
        message(&self.name)
    }
}

fn message(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}

/// One line for each error: a sample without a line, or a line that does not decode and encode to the same bytes.
pub fn breaches(lines: &str, samples: &[Sample]) -> Vec<String> {
    let golden: Vec<(&str, &str)> = lines.lines().map(|line| line.split_once('\t').unwrap_or((line, ""))).collect();
    let missing = samples.iter().filter(|sample| !golden.contains(&(&sample.name, &sample.hex)));
    let missing = missing.map(|sample| format!("to be added: {}\t{}", sample.name, sample.hex));
    missing.chain(golden.iter().filter_map(|(name, hex)| not_as_it_was(name, hex, samples))).collect()
}

fn not_as_it_was(name: &str, line: &str, samples: &[Sample]) -> Option<String> {
    let Some(known) = samples.iter().find(|sample| sample.message() == message(name)) else {
        return Some(format!("{name} is of no message of today"));
    };
    let Some(bytes) = hex::decode(line).ok() else { return Some(format!("{name}: {line:?} is not hexadecimal")) };
    match (known.again)(&bytes) {
        Ok(written) if written == bytes => None,
        Ok(written) => Some(format!("{name}: {line} is written again as {}", hex::encode(written))),
        Err(why) => Some(format!("{name}: {line}: {why}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::{Age, StoredConfig};

    fn sample() -> Sample {
        Sample::of(&StoredConfig { cluster_id: vec![1].into(), generation: 2, version: 3, has_slurms_defaults: false })
    }

    #[test]
    fn lines_of_every_version_are_read_and_written_again() {
        assert_eq!(
            breaches("StoredConfig\t0a010110021803\nStoredConfig.first\t1002", &[sample()]),
            Vec::<String>::new()
        );
    }

    #[test]
    fn a_changed_field_and_a_forgotten_message_are_found() {
        assert_eq!(breaches("", &[sample()]), ["to be added: StoredConfig\t0a010110021803"]);
        let of_another =
            breaches("StoredConfig\t0a010110021803\nAge\t08", &[sample(), Sample::alternative("x", &Age::default())]);
        assert_eq!(of_another.len(), 2, "{of_another:?}");
        assert_eq!(breaches("Gone\t08", &[]), ["Gone is of no message of today"]);
        assert_eq!(breaches("StoredConfig\t0x", &[sample()])[1], "StoredConfig: \"0x\" is not hexadecimal");
        let dropped = "StoredConfig: 2801 is written again as ";
        assert_eq!(
            breaches("StoredConfig\t2801", &[sample()])[1],
            dropped,
            "a field that today's message does not have"
        );
    }
}
