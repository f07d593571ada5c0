//! The feature level that the fields of a command need.
//!
//! A controller drops the fields that it does not know, and would then store other rows than a newer one. So the number
//! of a new field or enum value says which level brought it: 15000 to 15999 for level 15, and so on.

use prost::Message;
use prost::encoding::{self, DecodeContext, WireType};

use crate::durable::Command;

/// Numbers of fields and enum values that each feature level has.
pub const NUMBERS_PER_LEVEL: u64 = 1_000;

/// The type of a field whose value may need a feature level too.
#[derive(Clone, Copy)]
enum Nested {
    /// Its index in `MESSAGES`.
    Message(usize),
    Enum,
}

// `MESSAGES` has the nested fields of each stored message, by their number. `COMMAND` is an index in it.
include!(concat!(env!("OUT_DIR"), "/nested_fields.rs"));

impl Command {
    /// The highest level among the fields and enum values that are set, at any depth. 0 for numbers below 1000.
    #[must_use]
    pub fn level_of_fields(&self) -> u32 {
        let highest = highest_number(COMMAND, &self.encode_to_vec()).expect("an encoded message is valid");
        u32::try_from(highest / NUMBERS_PER_LEVEL).unwrap_or(u32::MAX)
    }

    /// Returns the command without the fields and enum values of higher levels, at any depth.
    #[must_use]
    pub fn limited_to_level(&self, level: u32) -> Self {
        let end = (u64::from(level) + 1) * NUMBERS_PER_LEVEL;
        let bytes = fields_below(end, COMMAND, &self.encode_to_vec()).expect("an encoded message is valid");
        Self::decode(bytes.as_slice()).expect("a message stays valid without some of its fields")
    }
}

/// Copies the fields of an encoded message whose numbers and enum values are below `end`.
fn fields_below(end: u64, message: usize, mut bytes: &[u8]) -> Option<Vec<u8>> {
    let mut kept = Vec::new();
    while !bytes.is_empty() {
        let start = bytes;
        let (number, wire_type) = encoding::decode_key(&mut bytes).ok()?;
        let mut value = bytes;
        encoding::skip_field(wire_type, number, &mut bytes, DecodeContext::default()).ok()?;
        let field = &start[..start.len() - bytes.len()];
        if highest_number(message, field)? < end {
            kept.extend_from_slice(field);
        } else if u64::from(number) < end
            && let Some(Nested::Message(inner)) = nested_type(message, number)
        {
            let inner = fields_below(end, inner, take_delimited(&mut value)?)?;
            encoding::bytes::encode(number, &inner, &mut kept);
        }
    }
    Some(kept)
}

fn nested_type(message: usize, number: u32) -> Option<Nested> {
    MESSAGES[message].iter().find(|(known, _)| *known == number).map(|(_, nested)| *nested)
}

/// The highest number of a field or enum value in an encoded message. `None`: the bytes are not valid.
fn highest_number(message: usize, mut bytes: &[u8]) -> Option<u64> {
    let mut highest = 0;
    while !bytes.is_empty() {
        let (number, wire_type) = encoding::decode_key(&mut bytes).ok()?;
        let inner = match (nested_type(message, number), wire_type) {
            (Some(Nested::Message(inner)), _) => highest_number(inner, take_delimited(&mut bytes)?)?,
            (Some(Nested::Enum), WireType::LengthDelimited) => highest_value(take_delimited(&mut bytes)?)?,
            (Some(Nested::Enum), _) => encoding::decode_varint(&mut bytes).ok()?,
            (None, _) => {
                encoding::skip_field(wire_type, number, &mut bytes, DecodeContext::default()).ok().map(|()| 0)?
            }
        };
        highest = highest.max(inner).max(number.into());
    }
    Some(highest)
}

fn highest_value(mut packed: &[u8]) -> Option<u64> {
    let mut highest = 0;
    while !packed.is_empty() {
        highest = highest.max(encoding::decode_varint(&mut packed).ok()?);
    }
    Some(highest)
}

fn take_delimited<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(encoding::decode_varint(bytes).ok()?).ok()?;
    bytes.split_off(..length)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::durable::{JobSpec, Origin, SubmitJob, command::Body};

    fn submit(spec: JobSpec) -> Command {
        Command {
            body: Some(Body::SubmitJob(SubmitJob { spec: Some(spec), ..SubmitJob::default() })),
            ..Command::default()
        }
    }

    #[test]
    fn large_numbers_and_texts_in_known_fields_need_no_level() {
        let spec = JobSpec { alloc_sid: 9_000, name: "\u{fa01}".repeat(3_000), cron: true, ..JobSpec::default() };
        assert_eq!(submit(spec).level_of_fields(), 0);
    }

    #[test]
    fn a_nested_enum_value_has_the_level_of_its_number() {
        assert_eq!(submit(JobSpec { kind: 5_001, ..JobSpec::default() }).level_of_fields(), 5);
    }

    #[test]
    fn a_command_loses_exactly_the_fields_and_values_of_higher_levels() {
        let mut spec = JobSpec { name: "kept".into(), ..JobSpec::default() };
        spec.request.options_mut().cpus_per_gpu = 2;
        let of_three = submit(spec.clone());
        spec.kind = 5_001;
        spec.auto_resume = true;
        let of_eleven = submit(spec.clone());
        spec.request.options_mut().asked = Some(Default::default());
        let of_twelve = submit(spec);
        assert_eq!(of_twelve.limited_to_level(12), of_twelve);
        assert_eq!(of_twelve.limited_to_level(11), of_eleven);
        assert_eq!(of_twelve.limited_to_level(3), of_three);
    }

    #[test]
    fn a_nested_field_has_the_level_of_its_number() {
        let mut origin = Origin { uid: 7, ..Origin::default() }.encode_to_vec();
        encoding::bool::encode(4_002, &true, &mut origin);
        let mut command = Vec::new();
        encoding::bytes::encode(1, &origin, &mut command);
        assert_eq!(highest_number(COMMAND, &command), Some(4_002));
    }
}
