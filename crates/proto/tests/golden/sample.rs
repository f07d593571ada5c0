//! A sample of each message. The value of each field follows from its name, so that a new
//! number or type changes the bytes.

use prost::Message;
use protox::prost_reflect::{DynamicMessage, FieldDescriptor, Kind, MapKey, MessageDescriptor, ReflectMessage, Value};

include!("../../parts.rs");

/// The samples of a message by name: one with all fields outside of a `oneof`, and one for each alternative.
pub(super) fn samples(message: &MessageDescriptor) -> Vec<(String, String)> {
    let whole = (message.full_name().to_owned(), hex::encode(filled(message, true).encode_to_vec()));
    let alternatives = message.fields().filter(is_alternative).map(|field| {
        let mut sample = DynamicMessage::new(message.clone());
        sample.set_field(&field, value(&field));
        (field.full_name().to_owned(), hex::encode(sample.encode_to_vec()))
    });
    std::iter::once(whole).chain(alternatives).collect()
}

/// Messages inside this one get only their plain fields and parts: their own messages have samples of their own.
fn filled(message: &MessageDescriptor, deep: bool) -> DynamicMessage {
    let mut sample = DynamicMessage::new(message.clone());
    for field in message.fields().filter(|field| !is_alternative(field)) {
        if deep || field.kind().as_message().is_none_or(|inner| PARTS.contains(&inner.name())) {
            sample.set_field(&field, value(&field));
        }
    }
    sample
}

fn is_alternative(field: &FieldDescriptor) -> bool {
    field.containing_oneof().is_some_and(|oneof| !oneof.is_synthetic())
}

fn value(field: &FieldDescriptor) -> Value {
    if let Kind::Message(entry) = field.kind()
        && field.is_map()
    {
        let value = match single(&entry.map_entry_value_field()) {
            Value::String(_) => Value::String(field.name().to_owned()),
            // prost leaves an empty value out of its entry.
            Value::Message(inner) if inner.encoded_len() == 0 => Value::Message(filled(&inner.descriptor(), true)),
            other => other,
        };
        return Value::Map([(map_key(&entry.map_entry_key_field()), value)].into());
    }
    let one = single(field);
    if field.is_list() { Value::List(vec![one]) } else { one }
}

fn map_key(field: &FieldDescriptor) -> MapKey {
    match field.kind() {
        Kind::Int32 => MapKey::I32(1),
        Kind::Uint32 => MapKey::U32(1),
        Kind::Uint64 => MapKey::U64(1),
        _ => MapKey::String("key".to_owned()),
    }
}

fn single(field: &FieldDescriptor) -> Value {
    let number = field.name().bytes().map(u32::from).sum::<u32>() % 100 + 1;
    match field.kind() {
        Kind::Bool => Value::Bool(true),
        Kind::String => Value::String(field.name().to_owned()),
        Kind::Bytes => Value::Bytes(field.name().to_owned().into_bytes().into()),
        Kind::Uint32 | Kind::Fixed32 => Value::U32(number),
        Kind::Uint64 | Kind::Fixed64 => Value::U64(number.into()),
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => Value::I32(number.cast_signed()),
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => Value::I64(number.into()),
        Kind::Float => Value::F32(0.5),
        Kind::Double => Value::F64(0.5),
        Kind::Enum(values) => {
            let named = values.values().map(|value| value.number()).find(|number| *number != 0);
            Value::EnumNumber(named.unwrap_or(0))
        }
        Kind::Message(inner) => Value::Message(filled(&inner, false)),
    }
}
