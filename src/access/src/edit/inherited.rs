//! Inherited: keeps a form from copying an app's conditions into the rule for one of its pages.

use sojourn_base::config::{OwnAccess, Policy, Target};

use super::Edit;

impl Edit<'_> {
    /// Takes the conditions out of a saved rule that its form has only shown, because the page's app sets them.
    ///
    /// Otherwise the rule for `/hr` would still require MFA after the wiki has stopped doing so.
    pub(super) fn keep_conditions_inherited(&mut self) {
        if !self.intent.repeats_groups {
            return;
        }
        for (page, _) in self.intent.entered.rules() {
            let Some(rule) = self.find_rule_without_copies(page) else {
                continue;
            };
            let with_copies = self.values.clone();
            let wanted = self.new_table();
            self.values.insert_rule(page.clone(), rule);
            // a condition that the page would not inherit must stay
            if self.new_table().rows.policy_at(page) != wanted.rows.policy_at(page) {
                *self.values = with_copies;
            }
        }
    }

    /// The saved rule for `page`, with its stored value for each condition that the admin has left as it was shown.
    /// `None` if that makes no difference.
    fn find_rule_without_copies(&self, page: &Target) -> Option<Policy> {
        let stored = OwnAccess::of(self.old_values.policy_at(page)?);
        let shown = OwnAccess::of(self.old_table.rows.policy_at(page)?);
        let saved = self.values.policy_at(page)?;
        let inherited = shown.conditions().non_empty().without(&stored);
        let entered = OwnAccess::of(saved);
        let restored = stored
            .select(|aspect| inherited.has(aspect) && entered.get(aspect) == shown.get(aspect));
        (!restored.is_empty()).then(|| restored.apply_to(saved))
    }
}
