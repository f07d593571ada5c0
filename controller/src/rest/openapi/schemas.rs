//! The schemas of bodies and answers: slurmrestd's from `crates/fields/`, and those below `/muster` from their types.

use muster_fields::json::{self, Version, schema_reference};
use schemars::Schema;
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use serde_json::{Map, Value as Json, json};

use crate::rest::operation::{Form, Operation};

const PREFIX: &str = "#/components/schemas/";

/// Schemas by name.
pub(super) struct Schemas(Map<String, Json>);

impl Schemas {
    pub(super) fn of(versions: &[Version]) -> Self {
        Self(versions.iter().copied().flat_map(json::schemas).collect())
    }

    /// Returns a reference. `id` is that of the operation.
    pub(super) fn body(&mut self, form: Form, id: &str, version: Version) -> Json {
        reference(&self.add(form, format!("{id}_req"), version, SchemaSettings::openapi3()))
    }

    /// Returns a reference, and gives the schema the members that every answer has.
    pub(super) fn answer(&mut self, operation: &Operation, id: &str, version: Version) -> Json {
        // An error has none of the operation's own members, and `fields` leaves some out.
        let optional = RecursiveTransform(|schema: &mut Schema| drop(schema.remove("required")));
        let settings = SchemaSettings::openapi3().for_serialize().with_transform(optional);
        let name = self.add(operation.answer, format!("{id}_resp"), version, settings);
        let mut members =
            self.0[&format!("{version}_openapi_resp")]["properties"].as_object().cloned().unwrap_or_default();
        members.extend(operation.list.map(|_| ("page".to_owned(), schema_reference(version, "page"))));
        if let Some(schema) = self.0.get_mut(&name) {
            members.into_iter().for_each(|(key, member)| schema["properties"][key] = member);
        }
        reference(&name)
    }

    /// The schema that `schema` refers to, or itself.
    pub(super) fn resolve<'a>(&'a self, schema: &'a Json) -> &'a Json {
        schema["$ref"].as_str().and_then(|name| self.0.get(name.trim_start_matches(PREFIX))).unwrap_or(schema)
    }

    /// The schemas that `paths` needs. A version has none for an operation that it lacks.
    pub(super) fn used_by(mut self, paths: &Json) -> Json {
        let (mut used, mut wanted) = (Map::new(), references(paths));
        while let Some(reference) = wanted.pop() {
            if let Some((name, schema)) = self.0.remove_entry(reference.trim_start_matches(PREFIX)) {
                wanted.extend(references(&schema));
                used.insert(name, schema);
            }
        }
        used.into()
    }

    /// Returns the name of the schema. One of Muster's own types is added as `own_name`.
    fn add(&mut self, form: Form, own_name: String, version: Version, settings: SchemaSettings) -> String {
        let of_type = match form {
            Form::Slurm(name) => return format!("{version}_{name}"),
            Form::Own(of_type) => of_type,
        };
        // In OpenAPI 3.0 a reference cannot be nullable.
        let settings = settings.with(|it| it.inline_subschemas = true).with_transform(RecursiveTransform(widen));
        let mut generator = settings.into_generator();
        let mut schema = of_type(&mut generator);
        generator.transforms_mut().for_each(|it| it.transform(&mut schema));
        self.0.insert(own_name.clone(), schema.into());
        own_name
    }
}

/// The values of all `$ref` in a tree.
pub(super) fn references(tree: &Json) -> Vec<String> {
    match tree {
        Json::Object(members) => {
            members.values().flat_map(references).chain(tree["$ref"].as_str().map(String::from)).collect()
        }
        Json::Array(items) => items.iter().flat_map(references).collect(),
        _ => Vec::new(),
    }
}

fn reference(name: &str) -> Json {
    json!({ "$ref": format!("{PREFIX}{name}") })
}

/// OpenAPI 3.0 has no formats for unsigned numbers, and generators take 32 bits for an unknown one.
fn widen(schema: &mut Schema) {
    if schema.get("type").is_some_and(|kind| kind == "integer") {
        schema.insert("format".to_owned(), "int64".into());
    }
}
