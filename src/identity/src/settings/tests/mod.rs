//! Properties of all changes of the settings (`any_change`, `invariants`), and of the merge of a file (`merge`).

mod any_change;
mod invariants;
mod merge;
mod old_format;

use proptest::prelude::*;

fn with_cases(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}
