//! JSON: reads JSON lines, arrays and the exports of programs.
//!
//! The first objects tell which program wrote the file. If the file has several tables, realms or
//! models, a whole pass lists them, so that the one with the accounts can be chosen.

pub mod members;
pub mod objects;

use serde_json::Value as Json;

use super::column_names::Naming;
use super::exports::django::{self, GroupsByKey};
use super::exports::staff_lists::StaffList;
use super::exports::{auth0, firebase, keycloak};
use super::import::Import;
use super::record::{Record, Step, Stop, finish};
use super::table_choice::Tables;
use super::text::TextFile;
use objects::{Members, Object, Objects};

/// How many objects may pass before one shows its program.
const SAMPLE_OBJECTS: u64 = 100;

#[derive(Clone, Copy, PartialEq)]
enum Program {
    Auth0,
    Django,
    Firebase,
    Keycloak,
    Listed(StaffList),
}

pub fn read(file: &mut TextFile, head: &str, import: &mut Import) -> Step {
    let options = import.options;
    let is_lines = is_lines(head);
    let other_list = Objects {
        text: file.text()?,
        is_lines,
        other_list: None,
        each: &mut |_| Ok(()),
    }
    .find_other_list()?;
    let mut objects = |each: &mut dyn FnMut(Object) -> Step| {
        Objects {
            text: file.text()?,
            is_lines,
            other_list: other_list.as_deref(),
            each,
        }
        .read()
    };

    let mut program = None;
    let mut tables = Tables::default();
    let mut groups = GroupsByKey::default();
    let mut without_table = 0;
    finish(objects(&mut |object| {
        let members = object.members.unwrap_or_default();
        if is_phpmyadmin_heading(&members) {
            return Ok(());
        }
        program = program.or_else(|| Program::of(&members));
        let gap = match program {
            Some(Program::Auth0) if auth0::is_hash_export(&members) => {
                Some(auth0::SECOND_FACTOR_GAP)
            }
            Some(Program::Firebase) => Some(firebase::SECOND_FACTOR_GAP),
            Some(Program::Auth0 | Program::Django | Program::Keycloak | Program::Listed(_))
            | None => None,
        };
        if let Some(gap) = gap {
            import.second_factor_gap = Some(gap.to_owned());
        }
        let table = table_of(program, object.table, &members);
        without_table += u64::from(table.is_empty());
        let values = if program == Some(Program::Django) {
            groups.add(&members);
            django::values(members, &groups)
        } else {
            members::flatten(members)
        };
        tables.add(&table, &values, options)?;
        if without_table == SAMPLE_OBJECTS {
            Err(Stop::Enough)
        } else {
            Ok(())
        }
    }))?;
    let noun = match program {
        Some(Program::Django) => "model",
        Some(Program::Keycloak) => "realm",
        Some(Program::Auth0 | Program::Firebase | Program::Listed(_)) | None => "table",
    };
    // objects outside of any table are accounts, and then so are all others
    let chosen = if without_table > 0 {
        None
    } else {
        tables.choose(noun, import)?
    };
    if program == Some(Program::Keycloak) {
        // the second factors in other realms are those of other users
        import.second_factor_gap = None;
    }

    let (kind, naming) = match program {
        Some(Program::Auth0) => ("Auth0's export", Naming::Export(auth0::NAMES)),
        Some(Program::Django) => ("Django's dumpdata", Naming::Table),
        Some(Program::Firebase) => ("Firebase's export", Naming::Export(firebase::NAMES)),
        Some(Program::Keycloak) => ("Keycloak's export", Naming::Export(keycloak::NAMES)),
        Some(Program::Listed(list)) => (list.kind(), list.naming()),
        None if is_lines && head.lines().nth(1).is_some() => ("JSON lines", Naming::JsonLines),
        None => ("JSON", Naming::Table),
    };
    import.run(kind, naming, &mut |each, tally| {
        objects(&mut |object| {
            if let Ok(members) = &object.members {
                let is_other_table = chosen
                    .as_ref()
                    .is_some_and(|chosen| *chosen != table_of(program, object.table, members));
                if is_other_table || is_phpmyadmin_heading(members) {
                    return Ok(());
                }
                if keycloak::is_service_account(members) {
                    tally.add("skipped: a service account".to_owned(), object.line);
                    return Ok(());
                }
            }
            let values = object.members.map(|members| match program {
                Some(Program::Auth0) => auth0::values(members),
                Some(Program::Django) => django::values(members, &groups),
                Some(Program::Firebase) => firebase::values(members, options),
                Some(Program::Keycloak) => keycloak::values(members),
                Some(Program::Listed(_)) | None => members::flatten(members),
            });
            each(Record {
                line: object.line,
                values,
            })
        })
    })
}

impl Program {
    fn of(members: &Members) -> Option<Self> {
        if django::is_object(members) {
            Some(Self::Django)
        } else if firebase::is_user(members) {
            Some(Self::Firebase)
        } else if keycloak::is_user(members) {
            Some(Self::Keycloak)
        } else if auth0::is_user(members) {
            Some(Self::Auth0)
        } else {
            // only the reader of tables knows which entries of a directory are people
            let list = StaffList::find(members.keys().map(String::as_str));
            list.filter(|list| *list != StaffList::Directory)
                .map(Self::Listed)
        }
    }
}

/// Whether the first object ends in its line, or the next line begins another one.
fn is_lines(head: &str) -> bool {
    let mut lines = head.lines().filter(|line| !line.trim().is_empty());
    let first = lines.next().unwrap_or_default().trim();
    let is_followed = lines.next().is_some_and(|second| second.starts_with('{'));
    first.starts_with('{') && (first.ends_with('}') || is_followed && !first.ends_with(['[', ',']))
}

fn table_of(program: Option<Program>, outer: &str, members: &Members) -> String {
    let model = members.get("model").and_then(Json::as_str);
    model
        .filter(|_| program == Some(Program::Django))
        .unwrap_or(outer)
        .to_owned()
}

/// phpMyAdmin puts objects about the export and the database before the tables.
fn is_phpmyadmin_heading(members: &Members) -> bool {
    let kind = members.get("type").and_then(Json::as_str);
    matches!(kind, Some("header" | "database")) && !members.contains_key("email")
}
