//! Proxy recipes: each one shows forward auth all the headers that it reads, and lets uploads pass.
//!
//! `sojourn app add` and the admin console make their recipes from the files in `cluster/examples`.

use sojourn_web::authz::HEADERS_READ;

use crate::markdown::{Document, regex};
use crate::repository::Repository;

/// A setting of a proxy or gateway after which the check gets only some headers. The group is its
/// value: a list in brackets, or else the rest of the line and the items of a YAML list.
const HEADER_FILTER: &str = concat!(
    r"(?:allowedHeaders|allowed_headers|authRequestHeaders|headersToExtAuth|",
    r"includeRequestHeadersInCheck|proxy_pass_request_headers)",
    r"[:= ]\s*(?:patterns:\s*)?(\[[^\]]*\]|.*(?:\n *- .*)*)",
);

/// The headers that a filter hides from forward auth.
fn find_hidden_headers(filter: &str) -> Vec<&'static str> {
    if filter.contains(r#"regex: ".*""#) {
        return Vec::new();
    }
    let filter = filter.to_ascii_lowercase();
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '-';
    let listed: Vec<&str> = filter.split(is_separator).collect();
    let read = HEADERS_READ.iter().copied();
    read.filter(|name| !listed.contains(name)).collect()
}

/// The code blocks of a page, or the whole text of another file.
fn read_recipes(repository: &Repository, file: &str) -> String {
    let text = repository.read(file);
    if !repository.pages().any(|page| page == file) {
        return text;
    }
    let blocks = Document::parse(&text).blocks;
    blocks.into_iter().map(|block| block.text).collect()
}

#[test]
fn recipes_pass_all_headers_forward_auth_reads() {
    let repository = Repository::project();
    let folders = ["docs/", "cluster/examples/", "templates/apps/"];
    let may_have_recipes = |file: &&str| folders.iter().any(|it| file.starts_with(it));
    let filter = regex(HEADER_FILTER);
    let mut checked = Vec::new();
    for file in repository.files().filter(may_have_recipes) {
        let recipes = read_recipes(&repository, file);
        for found in filter.captures_iter(&recipes) {
            let hidden = find_hidden_headers(&found[1]);
            assert!(hidden.is_empty(), "{file} does not pass {hidden:?}");
            checked.push(file);
        }
    }
    for file in ["docs/integrate/proxies.md", "cluster/examples/envoy.yaml"] {
        assert!(
            checked.contains(&file),
            "found no list of headers in {file}"
        );
    }
}

/// In a location, the limit would not apply to the subrequest of the check.
#[test]
fn nginx_example_raises_upload_limit_for_server() {
    let example = Repository::project().read("cluster/examples/nginx-auth.conf");
    let in_server = regex(r"(?m)^ {8}client_max_body_size \d{3,}m;$");
    assert!(in_server.is_match(&example));
}
