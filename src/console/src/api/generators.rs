//! Generators: adjusts the OpenAPI document, so that generated clients have the right types.

use serde_json::{Value, json};

use super::apps::APP_ACTIONS;
use crate::pages::action_names::ACTIONS;

pub(super) fn adjust_for_generators(document: &mut Value) {
    remove_defaults(&mut document["components"]["schemas"]);
    let of_users = ACTIONS.iter().filter(|(_, action)| action.is_in_api());
    let of_users: Vec<_> = of_users.map(|(name, _)| *name).collect();
    list_actions(document, "/api/v1/users/{id}/{action}", &of_users);
    list_actions(document, "/api/v1/apps/{name}/{action}", &APP_ACTIONS);
}

/// openapi-typescript makes a property with a `default` required. Ours only repeat `#[serde(default)]`.
fn remove_defaults(schema: &mut Value) {
    match schema {
        Value::Object(members) => {
            members.remove("default");
            for (name, member) in members {
                match member {
                    // a property may itself be called `default`
                    Value::Object(properties) if name == "properties" => {
                        properties.values_mut().for_each(remove_defaults)
                    }
                    member => remove_defaults(member),
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(remove_defaults),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn list_actions(document: &mut Value, path: &str, names: &[&str]) {
    let parameters = document["paths"][path]["post"]["parameters"].as_array_mut();
    for parameter in parameters.into_iter().flatten() {
        if parameter["name"] == "action" {
            parameter["schema"]["enum"] = json!(names);
        }
    }
}
