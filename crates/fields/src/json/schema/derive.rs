//! Makes the schemas of one version from the tables and the specimens.

use serde_json::{Map, Value as Json, json};

use super::component::{Component, Source};
use super::{of_controller, of_database, of_values, specimens};
use crate::json::Version;

/// All schemas of a version by their names, such as `v0.0.45_job_info`.
///
/// No member is required, because a client can choose the fields of an answer. Only `openapi_resp` has `meta`, `errors`
/// and `warnings`.
pub fn schemas(version: Version) -> Map<String, Json> {
    let mut schemas = Schemas { version, all: Map::new() };
    for component in components() {
        match component.source {
            Source::Writer(write) => schemas.add_inferred(component, &specimens::read(version, write)),
            Source::Row => schemas.add_declared(component),
            Source::Part => {}
        }
    }
    schemas.all
}

/// `name` is without the version.
pub fn schema_reference(version: Version, name: &str) -> Json {
    json!({ "$ref": format!("#/components/schemas/{version}_{name}") })
}

struct Schemas {
    version: Version,
    all: Map<String, Json>,
}

impl Schemas {
    fn add_inferred(&mut self, component: &Component, specimen: &Json) {
        let schema = self.infer_members(component, "", specimen);
        self.add(component, schema);
    }

    fn add_declared(&mut self, component: &Component) {
        let mut schema = json!({ "type": "object", "properties": {} });
        let of_table = (component.described)().into_iter().filter_map(|member| Some((member.path, member.kind?)));
        for (path, kind) in of_table.chain(component.types()) {
            let place = path.split('/').fold(&mut schema, |object, key| {
                object["type"] = "object".into();
                &mut object["properties"][key]
            });
            *place = self.of_type(kind, &Json::Null);
        }
        self.add(component, schema);
    }

    fn add(&mut self, component: &Component, mut schema: Json) {
        for member in (component.described)() {
            let place =
                member.path.split('/').try_fold(&mut schema, |object, key| object.get_mut("properties")?.get_mut(key));
            if let Some(place) = place {
                place["description"] = member.about.into();
            }
        }
        schema["description"] = component.about.into();
        if component.is_nullable {
            schema["nullable"] = true.into();
        }
        self.insert(component.name, schema);
    }

    /// The first specimen of a component counts.
    fn insert(&mut self, name: &str, schema: Json) {
        self.all.entry(format!("{}_{name}", self.version)).or_insert(schema);
    }

    /// `prefix` is the path of `object` within the component, with a slash at its end.
    fn infer_members(&mut self, component: &Component, prefix: &str, object: &Json) -> Json {
        let members = object.as_object().into_iter().flatten();
        let properties: Json =
            members.map(|(key, value)| (key, self.infer(component, &format!("{prefix}{key}"), value))).collect();
        json!({ "type": "object", "properties": properties })
    }

    fn infer(&mut self, component: &Component, path: &str, value: &Json) -> Json {
        // The type of a list is not that of an object on the way to it.
        let stated = component.type_at(path).filter(|kind| item_type(kind).is_some() == value.is_array());
        let kind = match (stated, value) {
            (Some(kind), _) => kind,
            (None, Json::Object(members)) if members.contains_key("infinite") => "uint32",
            (None, Json::Object(_)) => return self.infer_members(component, &format!("{path}/"), value),
            (None, Json::Array(items)) => {
                return json!({ "type": "array", "items": self.infer(component, path, items.first().unwrap_or(&json!(""))) });
            }
            (None, Json::Number(number)) if number.is_f64() => "float",
            (None, Json::Number(_)) => "int",
            (None, Json::String(_)) => "text",
            (None, Json::Bool(_)) => "flag",
            (None, Json::Null) => return json!({}),
        };
        self.of_type(kind, value)
    }

    /// Also adds the list or the part that `kind` names.
    fn of_type(&mut self, kind: &str, specimen: &Json) -> Json {
        if let Some(item) = item_type(kind) {
            let items = self.of_type(item, &specimen[0]);
            self.insert(kind, json!({ "type": "array", "items": items }));
        } else if specimen.is_object()
            && let Some(part) = components().find(|it| it.name == kind && matches!(it.source, Source::Part))
        {
            self.add_inferred(part, specimen);
            // A reference cannot be nullable in OpenAPI 3.0, and generators fail on one to a nullable component.
            if part.is_nullable {
                return self.all[&format!("{}_{kind}", self.version)].clone();
            }
        }
        match kind {
            "text" => json!({ "type": "string" }),
            "int" => json!({ "type": "integer", "format": "int64" }),
            "float" => json!({ "type": "number", "format": "double" }),
            "flag" => json!({ "type": "boolean" }),
            "words" => json!({ "type": "array", "items": { "type": "string" } }),
            "objects_or_null" => json!({ "type": "array", "items": { "type": "object" }, "nullable": true }),
            "uint16" | "uint32" | "uint64" | "float64" => {
                schema_reference(self.version, &format!("{kind}_no_val_struct"))
            }
            name => schema_reference(self.version, name),
        }
    }
}

fn components() -> impl Iterator<Item = &'static Component> {
    [of_values::COMPONENTS, of_controller::COMPONENTS, of_database::COMPONENTS].into_iter().flatten()
}

fn item_type(list: &str) -> Option<&'static str> {
    let mut lists = [of_values::LISTS, of_controller::LISTS, of_database::LISTS].into_iter().flatten();
    lists.find_map(|(name, item)| (*name == list).then_some(*item))
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::JobSpec;

    use super::*;
    use crate::request::{DescribedJob, Member, Warnings};

    #[test]
    fn the_reader_knows_each_member_of_a_jobs_description() {
        let (all, config) = (schemas(Version(45)), specimens::config());
        for key in all["v0.0.45_job_desc_msg"]["properties"].as_object().unwrap().keys() {
            let mut warnings = Warnings::default();
            let _ =
                DescribedJob::read(JobSpec::default(), &Member::root(&json!({ key: "1" })), &config, 0, &mut warnings);
            assert!(warnings.0.iter().all(|it| !it.description.starts_with("Ignoring")), "{key}");
        }
    }

    #[test]
    fn each_row_has_a_schema_with_the_members_that_it_names() {
        let all = schemas(Version::NEWEST);
        for component in components() {
            let schema = all.get(&format!("{}_{}", Version::NEWEST, component.name)).expect(component.name);
            for (path, _) in component.types().filter(|(path, _)| !path.ends_with('*')) {
                let member = path.split('/').fold(schema, |object, key| &object["properties"][key]);
                assert!(member.is_object(), "{}: {path}", component.name);
            }
        }
    }

    #[test]
    fn a_field_has_the_type_of_its_version() {
        let kind = |version: Version| {
            let partition = &schemas(version)[&format!("{version}_partition_info")];
            partition["properties"]["cpus"]["properties"]["task_binding"]["type"].clone()
        };
        assert_eq!([kind(Version(44)), kind(Version(45))], ["integer", "array"]);
    }
}
