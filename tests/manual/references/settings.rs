//! Settings: the reference of all settings, from the schema.
//!
//! `config print` has the same source, but leaves out the allowed values, the scope and the members of
//! tables.

use serde_json::Value as Json;
use sojourn_base::config::{Collection, Member, Setting, ValueKind};

use super::page::{Page, code, prose, sentence};
use crate::markdown::regex;
use crate::toml_examples;

const INTRODUCTION: &str = r#"
This page lists every setting of Sojourn. `sojourn config print` shows the values in a node's configuration, and
`sojourn config check` validates them. [Configuration](../operate/configuration.md) explains how to change them.

The setting `sessions.idle` is the key `idle` in the section `[sessions]` of `sojourn.toml`:

```toml
public_url = "https://id.example.com"

[sessions]
idle = "2h"
```

- **Each setting has an environment variable,** named like `SOJOURN_SESSIONS_IDLE` for `sessions.idle`. Variables override
  the file, and command-line flags override both. In a variable, commas separate the items of a list.
- **Per-node** settings belong to one node, which reads them when it starts.
- **Cluster-wide** settings are stored in the cluster and apply to all nodes. `sojourn settings show` prints their
  effective values.
- **Secrets** can be read from a file. Append `_file` to the key, or `_FILE` to the variable, and give the path.
"#;

/// The schema does not describe the keys of an access rule: name, default, description.
const RULE_KEYS: [[&str; 3]; 19] = [
    [
        "host",
        "required",
        "A host such as `wiki.example.com`, all subdomains as `*.example.com`, or an OIDC client as \
         `app:NAME`.",
    ],
    [
        "path",
        "`\"/\"`",
        "The rule applies to this path and to all paths below it.",
    ],
    [
        "methods",
        "`[]`",
        "HTTP methods to which the rule applies; empty: all.",
    ],
    [
        "groups",
        "`[]`",
        "Members of any of these groups are allowed; empty: every approved user.",
    ],
    [
        "public",
        "`false`",
        "Whether requests are allowed without signing in. Cannot be combined with `groups`.",
    ],
    [
        "send_groups",
        "all groups",
        "Which of the user's groups the service receives. A `*` at the end of a name matches any \
         rest. Only for a rule without `path` and `methods`.",
    ],
    ["factor", "`1`", "`2` requires a passkey or a TOTP code."],
    [
        "max_age",
        "none",
        "Requires an authentication within this time; at least `\"5m\"`.",
    ],
    [
        "networks",
        "anywhere",
        "Requests are allowed only from these networks.",
    ],
    [
        "public_networks",
        "none",
        "Requests from these networks are allowed without signing in.",
    ],
    [
        "keys",
        "`false`",
        "Whether the personal keys of allowed users are accepted.",
    ],
    [
        "passes",
        "`false`",
        "Whether the guest links of allowed users are accepted.",
    ],
    [
        "agents",
        "`false`",
        "Whether the AI agents of allowed users are accepted.",
    ],
    [
        "device_tokens",
        "`false`",
        "Whether tokens from the device flow are accepted that allowed users have approved for this host.",
    ],
    [
        "clients",
        "none",
        "The service accounts that have access, by the names of their apps.",
    ],
    [
        "clients_only",
        "`false`",
        "Whether the rule is closed to all users.",
    ],
    [
        "sign",
        "`false`",
        "Whether the service receives `Remote-Jwt`. Only for an exact host, without `path` and `methods`.",
    ],
    [
        "closed",
        "`false`",
        "Whether the rule admits nobody. Sojourn leaves such a rule at the former URL of an app.",
    ],
    [
        "exempt",
        "`[]`",
        "What it does not take from the apps and rules around it: `factor`, `max_age` or `networks`. For a \
         whole host, `paths` drops the rules of wildcards for paths.",
    ],
];

pub fn generate() -> String {
    let mut page = Page::new("Settings reference", INTRODUCTION);
    let (tables, plain): (Vec<_>, Vec<_>) =
        Setting::all().partition(|it| it.kind().is_collection());
    for section in plain.chunk_by(|a, b| a.section() == b.section()) {
        match section[0].section() {
            "" => page.section("Top-level settings", ""),
            name => page.section(&code(&format!("[{name}]")), ""),
        }
        page.links(section.iter().map(|setting| code(setting.name())));
        for setting in section {
            add_setting(&mut page, *setting);
        }
    }
    for setting in tables {
        match setting.kind() {
            ValueKind::Tables(collection) => add_collection(&mut page, collection),
            _ => add_rules(&mut page, setting),
        }
    }
    page.finish()
}

fn add_setting(page: &mut Page, setting: Setting) {
    page.subsection(&code(setting.name()));
    page.paragraph(&sentence(setting.meaning()));
    let variable = setting.variable();
    let by_rule = format!(
        "SOJOURN_{}",
        setting.name().to_uppercase().replace('.', "_")
    );
    assert_eq!(variable, by_rule, "the introduction states this rule");
    let mut facts = format!(
        "- Value: {}\n- Default: {}\n- Scope: {}",
        describe_value(setting.kind()),
        describe_default(&setting.default_value()),
        scope(setting)
    );
    if setting.kind().is_secret() {
        facts += &format!("\n- From a file: `{setting}_file` or `{variable}_FILE`");
    }
    page.paragraph(&facts);
}

fn add_collection(page: &mut Page, collection: Collection) {
    let setting = collection.setting();
    page.section(&code(&format!("[{setting}.NAME]")), "");
    page.paragraph(&introduce(collection));
    let variables = match collection {
        Collection::Providers | Collection::Attributes => format!(
            "Each key has the variable `{}_NAME_KEY`, with the name and the key in upper case.",
            setting.variable()
        ),
        Collection::Groups | Collection::Apps | Collection::Texts => {
            "They have no environment variables.".to_owned()
        }
    };
    page.paragraph(&format!("These tables are {}. {variables}", scope(setting)));
    let header = ["Key", "Value", "Default", "Description"];
    page.table(header, collection.members().map(member_row));
}

/// The schema lists the keys for `config print`. Here, a table has them.
fn introduce(collection: Collection) -> String {
    match collection {
        Collection::Apps => {
            "Each table registers one [app](../integrate/apps.md), such as `[apps.wiki]`."
                .to_owned()
        }
        Collection::Providers => {
            "Each table connects an [identity provider](../users/identity-providers.md) or an \
             [LDAP directory](../users/ldap.md)."
                .to_owned()
        }
        Collection::Attributes | Collection::Groups | Collection::Texts => {
            sentence(collection.setting().meaning())
        }
    }
}

fn member_row(member: Member) -> [String; 4] {
    let mut description = sentence(member.meaning());
    let mut default = member.default_value();
    if member.kind().is_secret() {
        description += &format!(" `{member}_file` reads it from a file.");
        default = Json::Null;
    }
    let value = describe_value(member.kind());
    [
        code(member.name()),
        value,
        describe_default(&default),
        description,
    ]
}

fn add_rules(page: &mut Page, setting: Setting) {
    page.section(&code(&format!("[[{setting}]]")), "");
    page.paragraph(
        "Each table is one access rule. It replaces the groups and credentials of the apps and rules around it, \
         whose conditions still apply. Requests that no app or rule covers are denied.",
    );
    page.paragraph(&format!(
        "Rules are {}, and have no environment variables. See [Access rules](../integrate/access-rules.md).",
        scope(setting)
    ));
    let rows = RULE_KEYS.map(|[key, default, text]| [code(key), default.into(), text.into()]);
    page.table(["Key", "Default", "Description"], rows);
}

fn scope(setting: Setting) -> &'static str {
    if setting.is_shared() {
        "cluster-wide"
    } else {
        "per node"
    }
}

fn describe_value(kind: ValueKind) -> String {
    match kind {
        ValueKind::Logo => "the path of an image file".to_owned(),
        kind => {
            let literal = regex(r#"\[[^\]]*\]|"[^"]*""#);
            prose(&literal.replace_all(&kind.describe_allowed(), "`$0`"))
        }
    }
}

/// The defaults read the same in JSON and in TOML.
fn describe_default(default: &Json) -> String {
    match default {
        Json::Null => "not set".to_owned(),
        value => code(&value.to_string()),
    }
}

#[test]
fn all_keys_of_an_access_rule_are_described() {
    let example = "[[access]]\nhost = \"wiki.example.com\"\nzzzzzz = 1";
    let error = toml_examples::check(example).expect_err("reject the unknown key");
    let keys = RULE_KEYS.map(|[key, ..]| key).join(", ");
    let lists_them = |line: &str| line.ends_with(&keys) && !line.contains(&format!(", {keys}"));
    assert!(error.lines().any(lists_them), "expected {keys} in: {error}");
}
