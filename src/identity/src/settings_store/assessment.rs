//! Assessment: completes a draft, finds its impact on access, and checks that its author may make it.

use sojourn_access::impact;
use sojourn_base::error::Result;

use super::{Draft, SettingsStore, StoredSettings, conversion, owners};

impl SettingsStore {
    /// Completes a draft and finds its impact, unless that was done.
    ///
    /// # Errors
    /// Those of [`impact::assess`]; `Invalid` for a `via` without a node; `Conflict` if a file owns a changed entry, or
    /// if entries must wait for the upgrade.
    pub(crate) fn assess_impact(&self, before: &StoredSettings, draft: &mut Draft) -> Result<()> {
        if draft.access.is_some() {
            return Ok(());
        }
        conversion::check_entries_may_change(before, draft)?;
        owners::check_entered(before, draft)?;
        self.bind_via(before, draft)?;
        draft.intent.earlier_file_entries =
            owners::Owners::read(&before.record).of_files().collect();
        draft.intent.file_rules = owners::list_file_rules(&draft.record);
        draft.intent.file_apps = owners::list_file_apps(&draft.record);
        draft.intent.copies = conversion::read_copies(&draft.record);
        let report = impact::assess(
            &before.values,
            before.entries(),
            &mut draft.values,
            &draft.intent,
        )?;
        // in a cluster's first settings, every copied permit would look as if somebody had just written it
        if let Some(copies) = &report.copies
            && before.is_in_cluster()
        {
            conversion::write_copies(copies, &mut draft.record);
        }
        draft.access = Some(report);
        conversion::check_entries_may_change(before, draft)?;
        owners::follow(before, draft)
    }
}
