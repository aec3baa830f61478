//! Tally: counts the records that share a remark, so that each remark becomes one note.

use std::collections::BTreeMap;

/// Most different remarks. A file can have any number of LDAP classes, for example.
const REMARKS_MAX: usize = 100;

/// For each remark, the number of its records and the line of the first.
#[derive(Default)]
pub struct Tally(BTreeMap<String, (u64, u64)>);

impl Tally {
    pub fn add(&mut self, mut remark: String, line: u64) {
        if self.0.len() >= REMARKS_MAX && !self.0.contains_key(&remark) {
            remark = "with further remarks".to_owned();
        }
        self.0.entry(remark).or_insert((0, line)).0 += 1;
    }

    pub fn into_notes(self) -> impl Iterator<Item = String> {
        let counted = self.0.into_iter();
        counted.map(|(remark, (count, line))| format!("{} {remark}", describe_records(count, line)))
    }
}

pub fn describe_records(count: u64, first_line: u64) -> String {
    match count {
        1 => format!("1 record (line {first_line})"),
        _ => format!("{count} records (first at line {first_line})"),
    }
}
