//! Template functions: `t` writes a text, and `link` puts a link within it.
//!
//! `t("id", name=value)` escapes its arguments in an HTML template, unless they are markup already,
//! like the output of a macro. The text itself is markup: it may contain `<strong>`, `<em>`,
//! `<code>` and `<bdi>`. Any other tag names an argument that is a link, so a sentence stays whole:
//! `No account yet? <signup>Sign up</signup>.` needs `signup=link("/signup", id="to-signup")`.
//!
//! An email address or a host name outside a text needs `|isolate` for right-to-left pages.

use std::fmt::Write as _;

use fluent_bundle::{FluentArgs, FluentValue};
use minijinja::value::{Kwargs, Object, Value, ValueKind};
use minijinja::{AutoEscape, Environment, Error, ErrorKind, HtmlEscape, State};

use super::language;
use super::replacement::Output;
use super::spoken;

/// The opening tag of a link.
#[derive(Debug)]
struct Link(String);

impl Object for Link {}

/// Adds `t`, `link`, `has_family_name_first` and the filter `isolate`.
pub fn add_to(environment: &mut Environment<'_>) {
    environment.add_function("t", write_text);
    environment.add_function("link", open_link);
    environment.add_function("has_family_name_first", has_family_name_first);
    environment.add_filter("isolate", isolate);
}

fn has_family_name_first() -> bool {
    language::SPOKEN.get().has_family_name_first
}

/// Keeps the direction of a value outside a text, as `t` does for its arguments.
fn isolate(value: &str) -> String {
    language::format_value(&value.into()).unwrap_or_else(|| value.to_owned())
}

#[expect(clippy::needless_pass_by_value, reason = "minijinja passes it so")]
fn write_text(state: &State, id: &str, named: Kwargs) -> Result<Value, Error> {
    let is_html = matches!(state.auto_escape(), AutoEscape::Html);
    let mut arguments = FluentArgs::new();
    let mut links = Vec::new();
    for name in named.args() {
        let value: &Value = named.get(name)?;
        match value.downcast_object_ref::<Link>() {
            Some(link) => links.push((name, link)),
            None => arguments.set(name, to_argument(value, is_html)?),
        }
    }
    let output = if is_html { Output::Html } else { Output::Plain };
    let mut words = spoken::format(id, &arguments, output)
        .map_err(|error| Error::new(ErrorKind::InvalidOperation, error.to_string()))?;
    // escaped arguments contain no `<`, so they cannot open a link
    for (name, Link(opening_tag)) in links {
        words = words
            .replace(&format!("<{name}>"), opening_tag)
            .replace(&format!("</{name}>"), "</a>");
    }
    Ok(Value::from_safe_string(words))
}

fn to_argument(value: &Value, is_html: bool) -> Result<FluentValue<'static>, Error> {
    Ok(match value.kind() {
        ValueKind::Undefined => return Err(ErrorKind::UndefinedError.into()),
        ValueKind::None => "".into(),
        ValueKind::Bool => value.is_true().to_string().into(),
        ValueKind::Number => f64::try_from(value.clone())?.into(),
        _ if is_html && !value.is_safe() => HtmlEscape(&value.to_string()).to_string().into(),
        _ => value.to_string().into(),
    })
}

#[expect(clippy::needless_pass_by_value, reason = "minijinja passes it so")]
fn open_link(href: &str, attributes: Kwargs) -> Result<Value, Error> {
    let mut tag = "<a".to_owned();
    for name in attributes.args() {
        write!(tag, " {name}=\"{}\"", HtmlEscape(attributes.get(name)?))?;
    }
    // slashes need no escaping, and addresses stay readable
    let href = HtmlEscape(href).to_string().replace("&#x2f;", "/");
    write!(tag, " href=\"{href}\">")?;
    Ok(Value::from_object(Link(tag)))
}
