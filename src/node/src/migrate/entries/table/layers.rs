//! Layers: what each of the apps around a page contributes to it.
//!
//! If a front end at `example.com` has `staff` and MFA, and the app at `/api` has `ops`, the pages of `/api` get MFA
//! from the outer layer and `ops` from the inner one.

use sojourn_base::config::{Aspect, OwnAccess, Policy, SettingValues, Target};

use super::app_at_host::AppAtHost;
use super::rows::list_covering;

/// The apps whose pages begin at one path. There are several if their URLs differ only in the port.
#[derive(Clone)]
pub(super) struct Layer<'a> {
    pub place: &'a Target,
    pub apps: Vec<&'a AppAtHost>,
    pub values: OwnAccess,
}

impl<'a> Layer<'a> {
    pub fn new(place: &'a Target) -> Self {
        Self {
            place,
            apps: Vec::new(),
            values: OwnAccess::default(),
        }
    }

    pub fn add(&mut self, app: &'a AppAtHost) {
        self.apps.push(app);
        self.values.merge(app.access.own.clone());
    }

    /// Empties the `clients` and `public_networks` that `app` neither sets, nor would inherit from an enclosing app.
    ///
    /// They come from another app with the whole host. If they were only removed, those of a wildcard would apply.
    pub fn close_openings_for(&mut self, app: &'a AppAtHost, written: &SettingValues) {
        let mut alone = Self::new(&app.url);
        alone.add(app);
        let closed = OwnAccess::of(&Policy::everyone()).select(|aspect| {
            let is_foreign = self.values.has(aspect) && !alone.values.has(aspect);
            is_foreign && !aspect.is_condition() && !alone.inherits(aspect, self, written)
        });
        self.values.merge(closed);
    }

    /// The URL of the layer's app, such as `example.com/wiki`, even if the app covers the whole host.
    pub fn url(&self) -> &'a Target {
        match self.apps.first() {
            Some(app) if self.place.is_whole_scope() => &app.url,
            Some(_) | None => self.place,
        }
    }

    pub fn has_groups(&self) -> bool {
        self.values.has(Aspect::Groups)
    }

    pub fn has_conditions(&self) -> bool {
        !self.values.conditions().restricting().is_empty()
    }

    pub fn encloses(&self, inner: &Self) -> bool {
        let mut apps = self.apps.iter();
        apps.any(|app| app.url.competes_with(self.place) && app.encloses(inner.place))
    }

    /// Whether this layer inherits `aspect`, such as the groups or MFA, from the enclosing layer `outer`.
    fn inherits(&self, aspect: Aspect, outer: &Self, written: &SettingValues) -> bool {
        if self.values.has(aspect) {
            return false;
        }
        match aspect {
            Aspect::PublicNetworks => !self.has_groups() && !self.has_conditions(),
            Aspect::Clients => !self.has_groups(),
            Aspect::Factor | Aspect::MaxAge | Aspect::Networks => {
                // without groups, the exempt rule decides these pages by itself
                !self.has_groups() || !self.lies_in_exempt_page(aspect, outer, written)
            }
            Aspect::Groups
            | Aspect::Keys
            | Aspect::Passes
            | Aspect::Agents
            | Aspect::DeviceTokens
            | Aspect::Sign => true,
        }
    }

    /// Whether the nearest rule above this layer is for a page of `outer`, and is exempt from `condition`.
    ///
    /// An app at `/api/users` does if the rule for `/api` has `exempt = ["factor"]`. Public rules are skipped.
    fn lies_in_exempt_page(
        &self,
        condition: Aspect,
        outer: &Self,
        written: &SettingValues,
    ) -> bool {
        let mut around = list_covering(self.place, written).into_iter();
        let nearest = around.find(|rule| {
            rule.target.path.len() < self.place.path.len() && !rule.policy.is_public()
        });
        nearest.is_some_and(|rule| {
            rule.target.scope == self.place.scope
                && !rule.target.is_whole_scope()
                && outer.place.includes(rule.target)
                && rule.policy.exempt.contains(&condition)
        })
    }
}

/// Copies the `nested` layers, the outermost first, leaving each only the values that the innermost layer inherits.
pub(super) fn stack<'a>(nested: &[&Layer<'a>], written: &SettingValues) -> Vec<Layer<'a>> {
    let mut stack: Vec<Layer<'a>> = Vec::new();
    for &inner in nested {
        for outer in &mut stack {
            outer.values = outer
                .values
                .select(|aspect| inner.inherits(aspect, outer, written));
        }
        stack.push(inner.clone());
    }
    stack
}
