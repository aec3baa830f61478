//! Groups: what the settings say about a group, in a table `[groups.NAME]`.
//!
//! Accounts store their groups themselves, so a group needs no table to exist. `members` names people
//! who may not have an account yet: each joins once the address is verified.

use super::mail;
use crate::config::access::policy::group_name_error;
use crate::config::load::table_reader::TableReader;
use crate::config::schema::Member;
use crate::limits;

pub(crate) fn check_group(table: &mut TableReader<'_, '_>) {
    if let Some(why) = group_name_error(table.name) {
        table.refuse_name(why.to_string());
    }
    table.line(Member::GroupDescription, limits::DESCRIPTION_CHARS_MAX);
    let members = table.texts(Member::GroupMembers);
    if let Some(wrong) = members.iter().find(|it| mail::parse_address(it).is_err()) {
        let hint = format!("\"{wrong:.64}\" is none; `sojourn group join` also takes user names");
        table.refuse(
            Member::GroupMembers,
            "is not a list of e-mail addresses",
            hint,
        );
    }
}
