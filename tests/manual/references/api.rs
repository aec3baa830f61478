//! API: the reference of the HTTP API, from the OpenAPI document of a node.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::page::{Page, capitalize, code, join, link_to, prose, sentence};
use crate::program::{Node, http_get};

const INTRODUCTION: &str = "
This page lists every endpoint of the HTTP API. For a first request and complete examples, see
[the guide to the HTTP API](../integrate/http-api.md).

Paths are relative to `public_url`. Every node serves the same information as an OpenAPI document at
`/api/v1/openapi.json`, from which you can generate a client.

If an error has a body, that is a [`Problem`](#problem), unless the response names another.
";

/// A response that at least this many endpoints share is described only once.
const COMMON_FROM: usize = 20;

const METHODS: [&str; 8] = [
    "get", "head", "post", "put", "patch", "delete", "options", "trace",
];

struct Endpoint<'a> {
    title: String,
    operation: &'a Json,
}

/// A status, its description and its body.
type Response = [String; 3];

pub fn generate() -> String {
    let node = Node::start();
    let document = http_get(node.web, "/api/v1/openapi.json");
    let document: Json = serde_json::from_str(&document).expect("parse the OpenAPI document");
    let endpoints = list_endpoints(&document);
    let common = find_common_responses(&endpoints);

    let mut page = Page::new("HTTP API reference", INTRODUCTION);
    page.section("Authentication", "");
    page.paragraph("Each endpoint names the credentials that it accepts.");
    let schemes = members(&document["components"]["securitySchemes"]);
    page.table(
        ["Credential", "Sent as", "Description"],
        schemes.map(scheme_row),
    );
    page.section("Common errors", "");
    page.paragraph("Many endpoints share these responses, and list only their status codes.");
    page.table(["Status", "Description", "Body"], common.iter().cloned());

    let mut listed = 0;
    for tag in items(&document["tags"]) {
        let has_tag = |it: &&Endpoint<'_>| it.operation["tags"][0] == tag["name"];
        let tagged: Vec<_> = endpoints.iter().filter(has_tag).collect();
        let title = capitalize(text(&tag["name"])).replace("Openid", "OpenID Connect");
        page.section(&title, &sentence(text(&tag["description"])));
        page.links(tagged.iter().map(|endpoint| endpoint.title.clone()));
        for endpoint in &tagged {
            add_endpoint(&mut page, endpoint, &common);
        }
        listed += tagged.len();
    }
    assert_eq!(listed, endpoints.len(), "every endpoint needs a known tag");

    page.section("Schemas", "The bodies of requests and responses.");
    for (name, schema) in members(&document["components"]["schemas"]) {
        add_schema(&mut page, name, schema);
    }
    page.finish()
}

fn list_endpoints(document: &Json) -> Vec<Endpoint<'_>> {
    let mut endpoints = Vec::new();
    for (path, operations) in members(&document["paths"]) {
        for method in METHODS {
            if let Some(operation) = operations.get(method) {
                let title = code(&format!("{} {path}", method.to_uppercase()));
                endpoints.push(Endpoint { title, operation });
            }
        }
    }
    endpoints
}

/// At most one for each status, so that the status identifies it.
fn find_common_responses(endpoints: &[Endpoint<'_>]) -> Vec<Response> {
    let mut counts = BTreeMap::<Response, usize>::new();
    for response in endpoints.iter().flat_map(|it| responses(it.operation)) {
        *counts.entry(response).or_default() += 1;
    }
    counts.retain(|[status, ..], count| *count >= COMMON_FROM && status.as_str() >= "400");
    let mut common: Vec<Response> = counts.into_keys().collect();
    common.dedup_by(|a, b| a[0] == b[0]);
    common
}

fn scheme_row((name, scheme): (&str, &Json)) -> [String; 3] {
    let sent_as = match text(&scheme["scheme"]) {
        "" => format!("{} `{}`", text(&scheme["in"]), text(&scheme["name"])),
        http => format!("`Authorization: {}`", capitalize(http)),
    };
    [code(name), sent_as, description(scheme)]
}

fn add_endpoint(page: &mut Page, endpoint: &Endpoint<'_>, common: &[Response]) {
    let operation = endpoint.operation;
    page.subsection(&endpoint.title);
    page.paragraph(&summary(operation));
    page.paragraph(&description(operation));
    let alternatives = join(
        items(&operation["security"]).map(describe_credentials),
        ", or ",
    );
    if !alternatives.is_empty() {
        page.paragraph(&format!(
            "**[Authentication](#authentication):** {alternatives}"
        ));
    }
    let parameters = items(&operation["parameters"]).map(|parameter| {
        [
            name_cell(text(&parameter["name"]), parameter["required"] == true),
            text(&parameter["in"]).to_owned(),
            describe_type(&parameter["schema"]),
            description(parameter),
        ]
    });
    page.table(["Parameter", "In", "Type", "Description"], parameters);
    if let Some(body) = operation.get("requestBody") {
        let content = describe_content(body);
        page.paragraph(&format!(
            "**Request body:** {content}. {}",
            description(body)
        ));
    }
    let (shared, own): (Vec<_>, Vec<_>) = responses(operation).partition(|it| common.contains(it));
    page.paragraph("**Responses:**");
    page.paragraph(&join(own.into_iter().map(response_item), "\n"));
    if !shared.is_empty() {
        let statuses = join(shared.into_iter().map(|[status, ..]| status), ", ");
        page.paragraph(&format!("[Common errors](#common-errors): {statuses}."));
    }
}

/// Leaves out the usual body of an error, which the introduction names.
fn response_item([status, description, body]: Response) -> String {
    let description = description.replace('\n', " ");
    let is_usual_error = status.as_str() >= "400" && body == link_to(&code("Problem"));
    if body.is_empty() || is_usual_error {
        format!("- {status}: {description}")
    } else {
        format!("- {status}: {description} Body: {body}.")
    }
}

fn describe_credentials(requirement: &Json) -> String {
    let credentials = members(requirement).map(|(name, scopes)| {
        let scopes = items(scopes).map(|scope| format!(" with the scope `{}`", text(scope)));
        code(name) + &join(scopes, " and")
    });
    let all = join(credentials, " and ");
    if all.is_empty() {
        "none".to_owned()
    } else {
        all
    }
}

fn responses(operation: &Json) -> impl Iterator<Item = Response> {
    members(&operation["responses"])
        .map(|(status, it)| [status.to_owned(), description(it), describe_content(it)])
}

/// Names the media types unless there is only JSON.
fn describe_content(body: &Json) -> String {
    let mut types_by_schema = BTreeMap::<String, Vec<&str>>::new();
    for (media_type, content) in members(&body["content"]) {
        let schema = describe_type(&content["schema"]);
        types_by_schema.entry(schema).or_default().push(media_type);
    }
    let described = types_by_schema
        .into_iter()
        .map(|(schema, types)| match types[..] {
            ["application/json" | "application/problem+json"] => schema,
            _ => format!("{schema} as {}", join(types.into_iter().map(code), " or ")),
        });
    join(described, ", or ")
}

fn add_schema(page: &mut Page, name: &str, schema: &Json) {
    page.subsection(&code(name));
    page.paragraph(&description(schema));
    let mut rows = Vec::new();
    for part in items(&schema["allOf"]).chain([schema]) {
        if part.get("$ref").is_some() {
            page.paragraph(&format!("Includes all fields of {}.", describe_type(part)));
        }
        rows.extend(members(&part["properties"]).map(|(field, property)| {
            let is_required = items(&part["required"]).any(|it| it == field);
            [
                name_cell(field, is_required),
                describe_type(property),
                describe_field(property),
            ]
        }));
    }
    if rows.is_empty() && schema.get("allOf").is_none() {
        page.paragraph(&format!("Type: {}.", describe_type(schema)));
    }
    page.table(["Field", "Type", "Description"], rows);
}

fn describe_field(property: &Json) -> String {
    let parts = [property].into_iter().chain(items(&property["oneOf"]));
    let example = property.get("example").map(|it| format!("Example: `{it}`"));
    let sentences = parts.map(description).chain(example);
    join(sentences.filter(|it| !it.is_empty()), " ")
}

fn describe_type(schema: &Json) -> String {
    if let Some((_, name)) = text(&schema["$ref"]).rsplit_once('/') {
        return link_to(&code(name));
    }
    if let Some(values) = schema.get("enum") {
        return format!(
            "one of {}",
            join(items(values).map(|it| code(&it.to_string())), ", ")
        );
    }
    if let Some(alternatives) = schema.get("oneOf").or(schema.get("anyOf")) {
        return join(items(alternatives).map(describe_type), " or ");
    }
    match &schema["type"] {
        Json::Null => "any JSON value".to_owned(),
        Json::Array(types) => join(types.iter().map(|it| name_type(text(it), schema)), " or "),
        single => name_type(text(single), schema),
    }
}

fn name_type(name: &str, schema: &Json) -> String {
    let values = &schema["additionalProperties"];
    match name {
        "array" => format!("array of {}", describe_type(&schema["items"])),
        "object" if values.is_object() => format!("map of {}", describe_type(values)),
        "string" if schema["format"] == "date-time" => "RFC 3339 time".to_owned(),
        _ => name.to_owned(),
    }
}

fn name_cell(name: &str, is_required: bool) -> String {
    code(name) + if is_required { "" } else { " (optional)" }
}

fn summary(operation: &Json) -> String {
    prose(text(&operation["summary"]))
}

fn description(object: &Json) -> String {
    sentence(text(&object["description"]))
}

/// Empty for a missing value, like [`items`] and [`members`].
fn text(value: &Json) -> &str {
    value.as_str().unwrap_or_default()
}

fn items(array: &Json) -> impl Iterator<Item = &Json> {
    array.as_array().into_iter().flatten()
}

/// Sorted by name, whichever features `serde_json` is built with.
fn members(object: &Json) -> impl Iterator<Item = (&str, &Json)> {
    let members = object.as_object().into_iter().flatten();
    BTreeMap::from_iter(members.map(|(name, value)| (name.as_str(), value))).into_iter()
}
