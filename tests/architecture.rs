//! Architecture: rules for the source that Cargo and the compiler cannot check.
//!
//! Each crate's `Cargo.toml` says which crates it may use. `MODULES` orders the modules inside a
//! crate, and `OWNED` lists the libraries that belong to one module. Further tests forbid `unwrap`
//! and glob re-exports, and compare the security log and the list of security tests with their
//! documentation. `cycles` forbids import cycles. All of them read the text of the sources.
//! `builds` checks what Cargo compiles into the program, the tests and the packages. `formats` keeps
//! the history of the cluster's format out of the running code.

#[path = "architecture/builds.rs"]
mod builds;
#[path = "architecture/cycles.rs"]
mod cycles;
#[path = "architecture/formats.rs"]
mod formats;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The crates that consist of several layers, with their modules from the top layer down. A module
/// may use those after it, and those in the same string.
///
/// `state` must not use `decide`: every node applies changes, but only the leader decides them.
const MODULES: &[(&str, &[&str])] = &[
    ("redis", &["resp", "keyspace"]),
    (
        "store",
        &[
            "jobs",
            "replicated_log",
            "decide",
            "state migrate",
            "session_formats",
        ],
    ),
    (
        "base",
        &[
            "outbound",
            "listen",
            "subprocess",
            "tasks",
            "logging",
            "config",
            "error",
            "text",
            "locale",
            "backend_rights",
            "limits",
            "clock",
            "random",
            "hex",
            "fault_injection",
            "tls_provider",
        ],
    ),
];

/// Paths that these files must not use, although their crate depends on them.
const FORBIDDEN: &[(&str, &[&str])] = &[
    // commands run the same way for every app; `resp` authenticates it
    ("redis/src/keyspace", &["sojourn_identity::"]),
    // the protocol reaches the store only through `keyspace`
    ("redis/src/resp", &["sojourn_store::"]),
    // the state machine gets settings and random values from its callers
    (
        "store/src/decide",
        &["sojourn_base::config", "sojourn_base::random"],
    ),
    (
        "store/src/state",
        &["sojourn_base::config", "sojourn_base::random"],
    ),
];

/// Libraries that, within the crates that depend on them, only these modules may use.
const OWNED: &[(&str, &[&str])] = &[
    (
        "hyper_util",
        &[
            "http/",
            "web/",
            "raft/src/transport",
            "base/src/outbound/http",
        ],
    ),
    ("openraft", &["raft/"]),
    ("redb", &["raft/"]),
    ("sojourn_raft", &["node/"]),
    ("argon2", &["passwords/"]),
    ("instant_acme", &["certificates/"]),
    (
        "moka",
        &[
            "store/src/state/cache",
            "store/src/decide/redis/scripts/bytecode",
        ],
    ),
    ("rusqlite", &["store/src/state/sqlite", "store/src/migrate"]),
    // it only creates keys: its signatures take a time that depends on the key
    ("rsa", &["identity/src/oidc/signing_keys"]),
    ("ldap3", &["identity/src/ldap/connection"]),
    ("bincode", &["store/src/state/codec"]),
    ("mlua", &["store/src/decide/redis/scripts"]),
    (
        "toml",
        &[
            "base/src/config/load/settings_file",
            "base/src/config/load/syntax_error",
        ],
    ),
];

struct Source {
    /// Path below `src` without extension, for example `store/src/state/snapshot`.
    name: String,
    /// Line numbers and lines, without comments and tests.
    code: Vec<(usize, String)>,
    text: String,
}

impl Source {
    /// The path of the module inside its crate, as the names of its tests begin: `state::snapshot`.
    /// It is empty for a `lib.rs`.
    fn module_path(&self) -> String {
        match self.name.split_once("/src/") {
            Some((_, "lib")) => String::new(),
            Some((_, file)) => file.replace('/', "::"),
            None => self.name.replace('/', "::"),
        }
    }

    /// The paths that begin with `root` in the code; see [`paths_after`].
    fn paths_after(&self, root: &str) -> Vec<String> {
        let lines: Vec<&str> = self.code.iter().map(|(_, line)| line.as_str()).collect();
        paths_after(&lines.join("\n"), root)
    }
}

/// Our own modules.
fn sources() -> &'static [Source] {
    static ALL: LazyLock<Vec<Source>> = LazyLock::new(|| read_folder("src"));
    &ALL
}

/// All files below this folder of the project, sorted by name.
fn read_folder(folder: &str) -> Vec<Source> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let mut sources = Vec::new();
    let mut folders = vec![root.clone()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).expect("list a folder") {
            let path = entry.expect("read an entry").path();
            match path.extension() {
                _ if path.is_dir() => folders.push(path),
                Some(extension) if extension == "rs" => sources.push(read(&root, &path)),
                _ => {}
            }
        }
    }
    assert!(
        sources.len() > 50,
        "only {} files in {}",
        sources.len(),
        root.display()
    );
    sources.sort_by(|a, b| a.name.cmp(&b.name));
    sources
}

fn read(root: &Path, path: &PathBuf) -> Source {
    let text = fs::read_to_string(path).expect("read a source file");
    let relative = path
        .strip_prefix(root)
        .expect("remove the root")
        .with_extension("");
    let name = relative
        .to_str()
        .expect("decode the path")
        .trim_end_matches("/mod")
        .to_owned();
    let is_test = name.split('/').any(|part| part == "tests");
    let code = if is_test {
        Vec::new()
    } else {
        code_lines(&text)
    };
    Source { name, code, text }
}

/// Line numbers and lines, without comments and without items that only tests compile.
fn code_lines(text: &str) -> Vec<(usize, String)> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let mut code = Vec::new();
    let mut lines = text.lines().enumerate();
    while let Some((at, line)) = lines.next() {
        if line.trim_start().starts_with("#[cfg(test)]") {
            lines.find(|(_, end)| indent(end) == indent(line) && end.ends_with(['}', ';']));
        } else if !line.trim_start().starts_with("//") {
            code.push((at + 1, line.to_owned()));
        }
    }
    code
}

fn read_page(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).expect("read a page")
}

/// All paths in the text that begin with `root`, without it. `root::{a, b::{c, d}}` are `a`, `b::c`
/// and `b::d`.
fn paths_after(text: &str, root: &str) -> Vec<String> {
    text.match_indices(root)
        .filter(|(at, _)| !text[..*at].ends_with(|c: char| is_in_path(c)))
        .flat_map(|(at, _)| expand_paths(&text[at + root.len()..]))
        .collect()
}

fn is_in_path(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == ':'
}

/// The paths of the tree with which the text begins.
fn expand_paths(text: &str) -> Vec<String> {
    let text = text.trim_start();
    let end = text.find(|c| !is_in_path(c)).unwrap_or(text.len());
    let (start, rest) = text.split_at(end);
    let Some(list) = rest.strip_prefix('{') else {
        return vec![start.to_owned()];
    };
    let mut depth = 0;
    let mut paths = Vec::new();
    let mut is_next = true;
    for (at, c) in list.char_indices() {
        if is_next && is_in_path(c) {
            let inner = expand_paths(&list[at..]);
            paths.extend(inner.into_iter().map(|path| format!("{start}{path}")));
            is_next = false;
        }
        match c {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => is_next = true,
            _ => {}
        }
    }
    paths
}

fn first_of(path: &str) -> &str {
    path.split("::").next().unwrap_or(path)
}

/// The sources whose names begin like this. Fails if there are none, so that a rule cannot outlive
/// its folder unnoticed.
fn files_below<'a>(sources: &'a [Source], start: &str) -> Vec<&'a Source> {
    let files = sources.iter().filter(|it| it.name.starts_with(start));
    let files: Vec<&Source> = files.collect();
    assert!(!files.is_empty(), "there is no src/{start}");
    files
}

/// Fails with one line for each violation.
fn assert_none(violations: &[String]) {
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn only_hinted_takes_hints_apart() {
    let search = r#"\.(contains|find|replace|r?split|strip_)\w*\("[^"]*hint:"#;
    let search = regex_lite::Regex::new(search).expect("compile the pattern");
    let mut violations = Vec::new();
    for source in sources() {
        for (number, _) in source.code.iter().filter(|(_, line)| search.is_match(line)) {
            violations.push(format!("src/{}.rs:{number}: use Hinted", source.name));
        }
    }
    assert_none(&violations);
}

#[test]
fn one_function_opens_all_sqlite_connections() {
    let sources = sources();
    let mut violations = Vec::new();
    for source in files_below(sources, "store/") {
        for (number, line) in &source.code {
            if line.contains("Connection::open") && !source.name.ends_with("/connection") {
                let place = format!("src/{}.rs:{number}", source.name);
                violations.push(format!("{place}: use connection::open"));
            }
        }
    }
    assert_none(&violations);
}

#[test]
fn modules_use_only_lower_layers() {
    let sources = sources();
    let mut violations = Vec::new();
    for (krate, modules) in MODULES {
        let layer_of = |path: &str| {
            let has_module = |layer: &&str| layer.split(' ').any(|name| name == first_of(path));
            modules.iter().position(has_module)
        };
        for source in files_below(sources, &format!("{krate}/")) {
            let module = source.module_path();
            if module.is_empty() {
                continue;
            }
            let Some(layer) = layer_of(&module) else {
                violations.push(format!(
                    "src/{}.rs: the module is missing in MODULES",
                    source.name
                ));
                continue;
            };
            for path in source.paths_after("crate::") {
                if layer_of(&path).is_some_and(|used| used < layer) {
                    violations.push(format!(
                        "src/{}.rs: {} must not use {path}",
                        source.name, modules[layer]
                    ));
                }
            }
        }
    }
    assert_none(&violations);
}

#[test]
fn modules_use_no_forbidden_paths() {
    let sources = sources();
    let mut violations = Vec::new();
    for (folder, forbidden) in FORBIDDEN {
        for source in files_below(sources, folder) {
            for path in source.paths_after("sojourn_") {
                let path = format!("sojourn_{path}");
                if forbidden.iter().any(|start| path.starts_with(start)) {
                    violations.push(format!("src/{}.rs must not use {path}", source.name));
                }
            }
        }
    }
    assert_none(&violations);
}

/// A glob hides where a name comes from.
#[test]
fn nothing_is_reexported_by_a_glob() {
    let mut violations = Vec::new();
    for source in sources() {
        let mut is_reexport = false;
        for (at, line) in &source.code {
            let line = line.trim_start();
            is_reexport |= line.starts_with("pub use ")
                || (line.starts_with("pub(") && line.contains(") use "));
            if is_reexport && line.contains('*') {
                violations.push(format!("src/{}.rs:{at}: {line}", source.name));
            }
            is_reexport &= !line.contains(';');
        }
    }
    assert_none(&violations);
}

#[test]
fn imports_are_found_in_paths_and_braces() {
    let after_crate = |text| paths_after(text, "crate::");
    assert_eq!(
        after_crate("use crate::state::{Op, Key};"),
        ["state::Op", "state::Key"]
    );
    assert_eq!(
        after_crate(
            "use crate::{\n    limits, random,\n    state::{Op, codec::{self}}, error,\n};"
        ),
        [
            "limits",
            "random",
            "state::Op",
            "state::codec::self",
            "error"
        ]
    );
    assert_eq!(
        after_crate("let x = crate::raft::f(crate::clock::now());"),
        ["raft::f", "clock::now"]
    );
    let from_parents = paths_after("use super::super::links::Link;", "super::");
    assert_eq!(from_parents, ["super::links::Link"]);
}

#[test]
fn libraries_are_used_by_their_owners_only() {
    let mut violations = Vec::new();
    for source in sources() {
        for (name, owners) in OWNED.iter().filter(|(name, _)| source.text.contains(name)) {
            for (at, line) in &source.code {
                let is_named = line.contains(&format!("{name}::"))
                    || line.trim_end() == format!("use {name};");
                // not the end of another name, a module, or a log target in a string
                let is_crate = ["_", "::", "\""]
                    .iter()
                    .all(|before| !line.contains(&format!("{before}{name}::")));
                if is_named
                    && is_crate
                    && !owners.iter().any(|owner| source.name.starts_with(owner))
                {
                    violations.push(format!(
                        "src/{}.rs:{at}: only {} may use {name}",
                        source.name,
                        owners.join(", ")
                    ));
                }
            }
        }
    }
    assert_none(&violations);
}

#[test]
fn security_log_messages_are_documented() {
    let page = read_page("docs/reference/security-log.md");
    let (_, table) = page.split_once("## Messages").expect("find the section");
    let rows = table
        .lines()
        .filter_map(|line| line.strip_prefix("| `")?.split('`').next());
    let documented: BTreeSet<&str> = rows.collect();
    let source = read_page("src/identity/src/audit/security_log/lines.rs");
    // messages are the only strings of several words
    let strings = source.lines().filter_map(|line| line.rsplit('"').nth(1));
    let logged: BTreeSet<&str> = strings
        .filter(|text| text.split_whitespace().count() > 1)
        .collect();
    assert_eq!(logged, documented);
}

/// The folders whose tests the scripts and the security page name.
const TEST_FOLDERS: [&str; 3] = ["src", "tests/it", "tests/slow"];

/// All code in this page that contains `::` is the path of a test in [`TEST_FOLDERS`], without
/// its crate, as `cargo test` filters by it.
#[test]
fn tests_in_security_page_exist() {
    let page = read_page(".github/REQUIREMENTS.md");
    let names: Vec<&str> = page
        .split('`')
        .skip(1)
        .step_by(2)
        .filter(|code| code.contains("::"))
        .collect();
    assert!(
        names.len() > 100,
        "the page names only {} tests",
        names.len()
    );
    let sources: Vec<Source> = TEST_FOLDERS.into_iter().flat_map(read_folder).collect();
    let exists = |name: &str| {
        let (module, function) = name.rsplit_once("::").expect("split the path");
        sources.iter().any(|source| {
            // what follows the path of the file
            let rest = module.strip_prefix(&source.module_path());
            let is_in_file = matches!(rest, Some("" | "::tests"))
                || (module == "tests" && source.name.ends_with("/src/lib"));
            is_in_file && source.text.contains(&format!("fn {function}("))
        })
    };
    let missing = names.into_iter().filter(|name| !exists(name));
    assert_none(
        &missing
            .map(|name| format!(".github/REQUIREMENTS.md: there is no test {name}"))
            .collect::<Vec<_>>(),
    );
}

/// The scripts select ignored tests by their reason. A test with another reason would never run.
#[test]
fn some_script_runs_each_ignored_test() {
    let mut violations = Vec::new();
    for folder in TEST_FOLDERS {
        for source in read_folder(folder) {
            let lines = source.text.lines().map(str::trim);
            for attribute in lines.filter(|line| line.starts_with("#[ignore")) {
                if !is_selected_by_a_script(attribute) && !attribute.contains("(not a test)") {
                    violations.push(format!(
                        "{folder}/{}.rs: no script runs {attribute}",
                        source.name
                    ));
                }
            }
        }
    }
    assert_none(&violations);
}

/// The scripts run ignored tests by their names, which leave out the crate. A test with the same name in
/// another crate would run in the wrong step, for example as root.
#[test]
fn ignored_tests_have_distinct_names() {
    let mut files_by_test = BTreeMap::new();
    let mut violations = Vec::new();
    for source in TEST_FOLDERS.into_iter().flat_map(read_folder) {
        let path = source.module_path();
        // a module's tests have the same names in its own file and in `tests.rs`
        let module = path.trim_end_matches("tests").trim_end_matches("::");
        let mut lines = source.text.lines().map(str::trim);
        while lines.any(|line| line.starts_with("#[ignore")) {
            let function = lines.find_map(|line| line.split_once("fn ")?.1.split('(').next());
            let test = format!("{module}::{}", function.expect("find the test"));
            if let Some(other) = files_by_test.insert(test.clone(), source.name.clone()) {
                violations.push(format!("{test} is in {other} and in {}", source.name));
            }
        }
    }
    assert_none(&violations);
}

fn is_selected_by_a_script(attribute: &str) -> bool {
    if attribute.ends_with("(tests/all)\"]") {
        let steps = [
            "\"is slow (",
            "\"is slow and needs ",
            "needs root ",
            "open files (",
            "takes a minute (",
            "needs Prometheus (",
            "needs Knot (",
            "needs Traefik (",
            "real clients (",
        ];
        return steps.iter().any(|step| attribute.contains(step));
    }
    ["(.ci/run)\"]", "(tests/links)\"]", "(tests/mixed)\"]"]
        .iter()
        .any(|ending| attribute.ends_with(ending))
}

#[test]
fn code_does_not_unwrap() {
    let mut violations = Vec::new();
    for source in sources() {
        for (at, line) in &source.code {
            if [".unwrap()", "todo!(", "unimplemented!(", "dbg!("]
                .iter()
                .any(|forbidden| line.contains(forbidden))
            {
                violations.push(format!("src/{}.rs:{at}: {}", source.name, line.trim()));
            }
        }
    }
    assert_none(&violations);
}

#[test]
fn files_have_module_docs() {
    let mut violations = Vec::new();
    for source in sources() {
        if !source.text.starts_with("//!") {
            violations.push(format!(
                "src/{}.rs does not begin with a module doc (`//!`)",
                source.name
            ));
        }
    }
    assert_none(&violations);
}

#[test]
fn file_names_are_specific() {
    let mut violations = Vec::new();
    for source in sources() {
        let last = source.name.rsplit('/').next().unwrap_or_default();
        if [
            "util", "utils", "helpers", "helper", "manager", "handler", "handlers", "service",
            "common", "misc",
        ]
        .contains(&last)
        {
            violations.push(format!(
                "src/{}.rs: the name does not say what the file is for",
                source.name
            ));
        }
    }
    assert_none(&violations);
}

/// The lines of all files that contain `text`, except in files whose names begin with one of `owners`.
fn find_outside(owners: &[&str], text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for source in sources() {
        if !owners.iter().any(|owner| source.name.starts_with(owner)) {
            let lines = source.code.iter().filter(|(_, line)| line.contains(text));
            found.extend(lines.map(|(at, line)| format!("src/{}.rs:{at}: {line}", source.name)));
        }
    }
    found
}

#[test]
fn security_page_names_all_unsafe_code() {
    let page = read_page(".github/REQUIREMENTS.md");
    let forms = ["unsafe {", "unsafe fn", "unsafe impl", "unsafe extern"];
    let mut found = forms.map(|form| find_outside(&[], form)).concat();
    found.retain(|line| !page.contains(line.split(':').next().unwrap_or_default()));
    assert_none(&found);
}

#[test]
fn only_events_write_the_security_log() {
    let owners = ["identity/src/audit/security_log/lines"];
    assert_none(&find_outside(&owners, "sojourn::security"));
}

/// That refuses text outside ASCII, which a request's target and its cookies may have. `from_bytes` keeps it.
#[test]
fn no_header_is_made_from_str() {
    assert_none(&find_outside(&[], "HeaderValue::from_str"));
}

#[test]
fn only_permissions_read_the_admin_flag() {
    let owners = ["identity/src/permission", "store/", "cli/"];
    let mut reads = find_outside(&owners, "user.admin");
    // views copy it
    reads.retain(|line| !line.contains(" admin: "));
    assert_none(&reads);
}

/// A function of `identity` that acts as the operator is the entry point of a command. If other code
/// called it, the audit log would name a command in place of the actor of the request.
#[test]
fn only_commands_act_as_the_operator() {
    let mut entry_points = BTreeSet::new();
    let mut violations = Vec::new();
    for source in sources()
        .iter()
        .filter(|it| it.name.starts_with("identity/"))
    {
        let mut header = "";
        for (at, line) in &source.code {
            if line.contains("fn ") {
                header = line.trim_start();
            }
            // these only compare it, or translate a request that is a command
            let is_match = line.contains("=>") || line.contains("matches!(");
            let is_table = source.name == "identity/src/audit/security_log/stored";
            if line.contains("Actor::Operator") && !is_match && !is_table {
                match header.strip_prefix("pub async fn ") {
                    Some(rest) => entry_points.extend(rest.split('(').next().map(str::to_owned)),
                    None => violations.push(format!("src/{}.rs:{at}: {header}", source.name)),
                }
            }
        }
    }
    assert!(entry_points.contains("edit_account"), "{entry_points:?}");
    let owners = ["node/", "cli/", "identity/src/test_log"];
    for name in entry_points {
        violations.extend(find_outside(&owners, &format!(".{name}(")));
    }
    assert_none(&violations);
}

#[test]
fn no_type_has_more_than_80_methods() {
    let mut counts = std::collections::BTreeMap::<String, usize>::new();
    for source in sources() {
        let mut owner = None;
        for (_, line) in &source.code {
            if let Some(header) = line.strip_prefix("impl").filter(|it| !it.contains(" for ")) {
                let name = header.trim_end_matches(" {").rsplit(' ').next();
                let name = name.and_then(|name| name.split('<').next());
                let owning_crate = source.name.split('/').next();
                owner = owning_crate.zip(name).map(|it| format!("{it:?}"));
            } else if line == "}" {
                owner = None;
            } else if let Some(owner) = owner.as_ref().filter(|_| line.contains(" fn ")) {
                *counts.entry(owner.clone()).or_default() += 1;
            }
        }
    }
    assert!(counts.values().any(|count| *count > 40), "{counts:?}");
    counts.retain(|_, count| *count > 80);
    assert!(counts.is_empty(), "split these: {counts:?}");
}

/// The fields of services are visible in their crate, for the wiring.
#[test]
fn services_use_only_their_own_fields() {
    let wiring = read_page("src/identity/src/wiring.rs");
    let services: Vec<&str> = wiring
        .lines()
        .filter_map(|line| Some(line.strip_prefix("    pub ")?.split_once(": Arc<")?.0))
        .filter(|field| *field != "events")
        .collect();
    assert!(services.len() > 20, "{services:?}");
    let mut violations = Vec::new();
    for source in sources() {
        let file = source.name.strip_prefix("identity/src/");
        if file.is_none_or(|file| ["lib", "wiring", "test_log"].contains(&file)) {
            continue;
        }
        let code = source.code.iter().flat_map(|it| it.1.split_whitespace());
        let code: String = code.collect();
        let mut forbidden = vec!["&Identity".to_owned(), "<Identity>".to_owned()];
        for service in services
            .iter()
            .filter(|it| code.contains(&format!("self.{it}.")))
        {
            let others = services.iter().chain(&["state", "log"]);
            forbidden.extend(others.map(|other| format!("self.{service}.{other}.")));
        }
        let found = forbidden.iter().filter(|text| code.contains(*text));
        violations.extend(found.map(|text| format!("src/{}.rs: {text}", source.name)));
    }
    assert_none(&violations);
}
