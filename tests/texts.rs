//! Texts: all words for people stand in `templates/texts`, and nowhere else.
//!
//! These tests read the sources. They find words in templates, in the script and in Rust code, and
//! compare the ids and arguments that the sources name with those of the English file. They also
//! notice when an English text changes without its translations.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use regex_lite::Regex;
use sha2::{Digest as _, Sha256};

/// The Rust code that pages and mails get their words from.
const FOR_PEOPLE: &[&str] = &[
    "src/web",
    "src/mail",
    "src/identity",
    "src/access",
    "src/passwords",
];

/// Files in there whose sentences are for operators and for the developers of apps. They name
/// parameters and commands, and stay in English.
const FOR_DEVELOPERS: &[&str] = &[
    // the JSON API, and requests that no browser sends
    "src/web/src/api/",
    "src/web/src/dev.rs",
    "src/web/src/server/authenticate.rs",
    "src/web/src/server/body.rs",
    "src/web/src/server/form.rs",
    "src/web/src/server/json.rs",
    "src/web/src/server/request.rs",
    "src/identity/src/sessions/edit.rs",
    "src/identity/src/sessions/events.rs",
    "src/identity/src/apps/credentials.rs",
    "src/identity/src/authentication/providers/kept_tokens.rs",
    // errors of OAuth, and of a proxy's configuration
    "src/identity/src/oidc/",
    "src/web/src/oauth/well_known.rs",
    "src/web/src/authz/answer.rs",
    "src/web/src/authz/arrival.rs",
    "src/web/src/authz/sent_headers.rs",
    "src/web/src/authz/credentials.rs",
    "src/web/src/authz/mod.rs",
    "src/web/src/authz/referral.rs",
    "src/web/src/authz/original_request.rs",
    "src/web/src/authz/proxy_headers.rs",
    "src/web/src/proxy/",
    // `certificate renew` and `settings check`
    "src/identity/src/settings/explain.rs",
    "src/identity/src/settings/explain_credentials.rs",
    // the audit log
    "src/identity/src/audit/activity/",
    "src/identity/src/audit/security_log/stored.rs",
    // imports
    "src/identity/src/account_changes/account_import/",
    "src/passwords/src/exported/",
    "src/passwords/src/bounds.rs",
    "src/passwords/src/hash.rs",
    // names of browsers and systems
    "src/web/src/layout/device.rs",
    "src/identity/src/sessions/user_agent.rs",
];

/// The beginnings of single strings that look like words for people, but are none.
const NO_TEXTS: &[&str] = &[
    "Authorization, ",
    "Basic ",
    "Bearer ",
    "Cookie realm",
    "Edit\"",
    "Google proves only",
    "Sojourn",
    "The request must name its host",
    "The request has too many headers",
    "The settings define no attribute",
    "sojourn user link",
    // stored as the name of a factor, like one that its owner has typed
    "Authenticator app\"",
    "Passkey\"",
    "Recovery codes\"",
];

/// Tags of HTML that a text may contain. All others are links.
const PLAIN_TAGS: [&str; 4] = ["strong", "em", "code", "bdi"];

const STRING: &str = r#""(?:[^"\\]|\\(?s:.))*""#;

struct Source {
    /// From the root of the project.
    path: String,
    /// Without comments and tests.
    code: String,
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("compile the pattern")
}

fn remove(pattern: &str, text: &str) -> String {
    regex(pattern).replace_all(text, " ").into_owned()
}

/// The first group of each match.
fn find_all(pattern: &str, text: &str) -> Vec<String> {
    let pattern = regex(pattern);
    let matches = pattern.captures_iter(text);
    let groups = matches.filter_map(|found| Some(found.get(1)?.as_str().to_owned()));
    groups.collect()
}

fn read_files(folder: &str, extensions: &[&str]) -> Vec<Source> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut sources = Vec::new();
    for entry in fs::read_dir(root.join(folder)).expect("list a folder") {
        let name = entry.expect("read an entry").file_name();
        let path = format!("{folder}/{}", name.display());
        if root.join(&path).is_dir() {
            sources.extend(read_files(&path, extensions));
        } else if extensions.iter().any(|extension| path.ends_with(extension)) {
            let code = fs::read_to_string(root.join(&path)).expect("read a file");
            sources.push(Source { path, code });
        }
    }
    sources
}

fn rust_sources() -> Vec<Source> {
    let mut sources = read_files("src", &[".rs"]);
    sources.retain(|source| !source.path.contains("/test"));
    for source in &mut sources {
        let code = source.code.split("#[cfg(test)]\nmod tests {").next();
        let lines = code.unwrap_or_default().lines();
        let lines = lines.filter(|line| !line.trim_start().starts_with("//"));
        source.code = lines.collect::<Vec<_>>().join("\n");
    }
    sources
}

fn templates() -> Vec<Source> {
    let mut sources = read_files("templates", &[".html", ".txt"]);
    for source in &mut sources {
        source.code = remove(r"(?s)\{#.*?#\}", &source.code);
    }
    sources
}

/// The texts of a language by their ids.
fn parse_texts(file: &str) -> BTreeMap<String, String> {
    let text = regex(r"(?m)^([a-z][\w-]*) *=(.*(?:\n[ }].*)*)");
    let texts = text.captures_iter(file);
    let texts = texts.map(|found| (found[1].to_owned(), found[2].to_owned()));
    texts.collect()
}

fn english() -> BTreeMap<String, String> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/templates/texts/en.ftl");
    parse_texts(&fs::read_to_string(path).expect("read the English texts"))
}

/// The names of the values and links that a text needs.
fn arguments_of(words: &str) -> BTreeSet<String> {
    let mut names = find_all(r"[$<](\w+)", words);
    names
        .retain(|name| !PLAIN_TAGS.contains(&name.as_str()) || words.contains(&format!("${name}")));
    names.into_iter().collect()
}

/// A place that names a text.
struct Call {
    path: String,
    id: String,
    /// The code between the id and the closing parenthesis.
    arguments: String,
}

fn calls() -> Vec<Call> {
    let start = regex(r#"\b(?:t|text!)\(\s*"([^"]*)""#);
    let mut calls = Vec::new();
    for Source { path, code } in rust_sources().into_iter().chain(templates()) {
        if !code.contains("t(") && !code.contains("text!(") {
            continue;
        }
        for found in start.captures_iter(&code) {
            let rest = &code[found.get(0).expect("find the match").end()..];
            let mut depth = 1;
            let arguments = rest.chars().take_while(|character| {
                depth += i32::from(*character == '(') - i32::from(*character == ')');
                depth > 0
            });
            calls.push(Call {
                path: path.clone(),
                id: found[1].to_owned(),
                arguments: arguments.collect(),
            });
        }
    }
    calls
}

/// Words in a template: between tags, in attributes that people read, and in expressions.
fn words_in_template(template: &str) -> Vec<String> {
    const EXPRESSION: &str = r"(?s)(\{\{.*?\}\}|\{%.*?%\})";
    let expressions = find_all(EXPRESSION, template).concat();
    let mut words = find_all(&format!("({STRING})"), &expressions);
    let begins_sentence = regex(r#"^"([A-Z][a-z]|[^"]*[a-z]{2,} [a-z]+ [a-z]{2,})"#);
    words.retain(|string| begins_sentence.is_match(string));
    // these blocks contain classes and paths; commands have no translation
    let markup = remove(
        r"(?s)\{% block (shape|here) %\}.*?\{% endblock %\}",
        template,
    );
    let markup = remove(r"<code>[^<]*</code>", &remove(EXPRESSION, &markup));
    words.extend(find_all(
        r#"\s(?:aria-label|alt|title|placeholder)="([^"]*)""#,
        &markup,
    ));
    words.extend(find_all(r#"\sdata-[\w-]+="([A-Z][^"]*)""#, &markup));
    let between_tags = remove(r"<[^>]*>|&#?\w+;", &markup);
    words.extend(between_tags.lines().map(|line| line.trim().to_owned()));
    let word = regex("[A-Za-z]{2}");
    words.retain(|found| word.is_match(found));
    words
}

/// Strings in Rust code that begin like a sentence or a label. Messages for operators begin in
/// lower case.
fn words_in_rust(code: &str) -> Vec<String> {
    let code = remove(r"(?s)#\[utoipa::path\(.*?\)\]\n", code);
    let code = remove(r#"debug_\w+\("\w+"\)"#, &code);
    let mut words = find_all(&format!(r#"'(?:\\.|")'|({STRING})"#), &code);
    let begins_sentence =
        regex(r#"(?s)^"([A-Z][a-z]*[ ,][ a-z{]|[A-Z][a-z]+\.?"|\{\w*\} [a-z].*\.")"#);
    words.retain(|string| begins_sentence.is_match(string));
    words
}

fn words_in_script(script: &str) -> Vec<String> {
    let code = remove(r"(?m)^\s*(//|/\*|\*).*$", script);
    // names of keys are compared, not shown
    let code = remove(r"[=!]== '\w+'", &code);
    find_all(r#"['"`]([A-Z][a-z]+(?: [^'"`]*)?)['"`]"#, &code)
}

#[track_caller]
fn assert_none(violations: &[String]) {
    assert!(violations.is_empty(), "\n{}\n", violations.join("\n"));
}

#[test]
fn words_for_people_stand_only_in_texts() {
    let is_in = |list: &[&str], path: &str| list.iter().any(|start| path.starts_with(start));
    let mut rust = rust_sources();
    rust.retain(|it| is_in(FOR_PEOPLE, &it.path) && !is_in(FOR_DEVELOPERS, &it.path));
    let mut violations = Vec::new();
    let mut search = |sources: Vec<Source>, find_words: fn(&str) -> Vec<String>| {
        assert!(!sources.is_empty());
        for Source { path, code } in sources {
            let mut words = find_words(&code);
            words.retain(|words| !is_in(NO_TEXTS, words.trim_start_matches('"')));
            violations.extend(words.iter().map(|words| format!("{path}: {words}")));
        }
    };
    search(rust, words_in_rust);
    let mut templates = templates();
    // the admin console is written in English
    templates.retain(|it| !it.path.starts_with("templates/admin/"));
    search(templates, words_in_template);
    search(read_files("templates/layout", &[".js"]), words_in_script);
    assert_none(&violations);
}

#[test]
fn search_finds_words_wherever_they_hide() {
    let template =
        r#"<p class="a b" title="one">Two {{ t("id") }}</p>{{ field("name", "Three") }}"#;
    assert_eq!(words_in_template(template), ["\"Three\"", "one", "Two"]);
    let rust = r#"f('"', "One more.", "no leader", "{app} is off.", "Two", text!("id"))"#;
    assert_eq!(
        words_in_rust(rust),
        ["\"One more.\"", "\"{app} is off.\"", "\"Two\""]
    );
    assert_eq!(
        words_in_script("if (key === 'Escape') it.textContent = 'Copied';"),
        ["Copied"]
    );
}

#[test]
fn named_texts_exist_and_get_their_arguments() {
    let texts = english();
    let mut violations = Vec::new();
    for Call {
        path,
        id,
        arguments,
    } in calls()
    {
        let Some(words) = texts.get(&id) else {
            violations.push(format!("{path}: there is no text {id}"));
            continue;
        };
        let arguments = arguments.replace([' ', '\n'], "");
        for name in arguments_of(words) {
            if !arguments.contains(&format!(",{name}=")) {
                violations.push(format!("{path}: {id} needs {name}"));
            }
        }
        if path.ends_with(".rs") && words.contains('<') {
            violations.push(format!("{path}: {id} has tags, which only `t` writes"));
        }
    }
    assert_none(&violations);
}

#[test]
fn every_text_is_used() {
    let texts = english();
    let all_words: String = texts.values().cloned().collect();
    let mut used = find_all(r"\{ ([a-z][\w-]*) \}", &all_words);
    used.extend(calls().into_iter().map(|call| call.id));
    let unused = texts.into_keys().filter(|id| !used.contains(id));
    assert_none(&unused.collect::<Vec<_>>());
}

#[test]
fn languages_are_safe_markup_and_match_english() {
    let english = english();
    let tag = regex(r"</?[a-z_]+>|->");
    let mut violations = Vec::new();
    for Source { path, code } in read_files("templates/texts", &[".ftl"]) {
        for (id, words) in parse_texts(&code) {
            if tag.replace_all(&words, "").contains(['"', '&', '<', '>']) {
                violations.push(format!("{path}: {id} contains one of \" & < >"));
            }
            let known = english.get(&id).map(|words| arguments_of(words));
            if !known.is_some_and(|known| arguments_of(&words).is_subset(&known)) {
                violations.push(format!("{path}: {id} or one of its arguments is unknown"));
            }
        }
    }
    assert_none(&violations);
}

/// The digests of all texts when their translations were last reviewed. Its first line names the
/// languages, and each other line has an id and a digest for each language.
const REVIEWED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/reviewed-texts.txt");

/// The digests of all texts as they are now, in the format of [`REVIEWED`].
fn current_digests() -> String {
    let mut files = read_files("templates/texts", &[".ftl"]);
    files.sort_by(|one, other| one.path.cmp(&other.path));
    let mut table = vec![vec!["id".to_owned()]];
    table.extend(english().into_keys().map(|id| vec![id]));
    for Source { path, code } in files {
        let texts = parse_texts(&code);
        table[0].extend(find_all(r"([\w-]+)\.ftl$", &path));
        for row in &mut table[1..] {
            let digest = Sha256::digest(texts.get(&row[0]).map_or("", String::as_str));
            row.push(format!("{:02x}{:02x}", digest[0], digest[1]));
        }
    }
    table.iter().map(|row| row.join(" ") + "\n").collect()
}

/// The digests by id and language.
fn parse_digests(table: &str) -> BTreeMap<(&str, &str), &str> {
    let mut rows = table.lines().filter_map(|line| line.split_once(' '));
    let (_, languages) = rows.next().expect("read the languages");
    let mut digests = BTreeMap::new();
    for (id, row) in rows {
        for (language, digest) in languages.split(' ').zip(row.split(' ')) {
            digests.insert((id, language), digest);
        }
    }
    digests
}

/// The texts whose English has changed, each with the languages that have not.
fn find_stale<'a>(reviewed: &'a str, current: &'a str) -> BTreeMap<&'a str, Vec<&'a str>> {
    let reviewed = parse_digests(reviewed);
    let current = parse_digests(current);
    let mut stale: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (&(id, language), digest) in &current {
        let english_changed = reviewed.get(&(id, "en")) != current.get(&(id, "en"));
        if english_changed && reviewed.get(&(id, language)) == Some(digest) {
            stale.entry(id).or_default().push(language);
        }
    }
    stale
}

#[test]
fn translations_follow_their_english_text() {
    let reviewed = fs::read_to_string(REVIEWED).expect("read the digests");
    let current = current_digests();
    let update = std::env::var("UPDATE_TEXTS").unwrap_or_default();
    let mut violations = Vec::new();
    for (id, languages) in find_stale(&reviewed, &current) {
        if !update.split(',').any(|named| named == id) {
            violations.push(format!(
                "{id} has changed in English, but not in {}\n\
                 hint: translate it again; if these are still right, run \
                 UPDATE_TEXTS={id} cargo test --test texts (separate several ids by commas)",
                languages.join(", ")
            ));
        }
    }
    assert_none(&violations);
    if update.is_empty() {
        // with old digests, the next change of an English text could go unnoticed
        assert!(
            reviewed == current,
            "texts have changed since their last review\n\
             hint: run UPDATE_TEXTS=1 cargo test --test texts"
        );
    } else {
        fs::write(REVIEWED, current).expect("write the digests");
    }
}

#[test]
fn only_translations_left_behind_are_stale() {
    let reviewed = "id de en fr\nall 1 1 1\ncorrected 1 1 1\nforgotten 1 1 1\nremoved 1 1 1\n";
    let current =
        "id de en fr it\nall 2 2 2 2\ncorrected 2 1 1 1\nforgotten 2 2 1 1\nnew 1 1 1 1\n";
    assert_eq!(
        find_stale(reviewed, current),
        BTreeMap::from([("forgotten", vec!["fr"])])
    );
}
