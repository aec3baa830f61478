//! App URLs: the app to which a page behind a reverse proxy belongs, for the audit log.
//!
//! Forward auth asks this for every request, so a lookup neither hashes nor allocates. It grants nothing.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sojourn_access::AccessTarget;
use sojourn_base::config::{AppConfig, is_at_or_below};

pub(crate) struct AppUrls {
    /// The longest path first.
    by_host: BTreeMap<String, Vec<AppAtPath>>,
}

struct AppAtPath {
    name: String,
    /// Decoded, and without a slash at the end.
    path: String,
    is_client: bool,
}

impl AppUrls {
    pub fn new(apps: &[AppConfig]) -> Self {
        let mut by_host: BTreeMap<String, Vec<AppAtPath>> = BTreeMap::new();
        for app in apps {
            if let Ok(url) = AccessTarget::of_url(&app.url)
                && let Some(path) = url.path()
            {
                let at_host = by_host.entry(url.host().to_owned()).or_default();
                at_host.push(AppAtPath {
                    name: app.name.clone(),
                    path: path.trim_end_matches('/').to_owned(),
                    is_client: app.connection.signs_people_in(),
                });
            }
        }
        for at_host in by_host.values_mut() {
            at_host.sort_by_key(|app| (Reverse(app.path.len()), app.is_client));
        }
        Self { by_host }
    }

    /// The name of the only app at the page's host, or else of the one with the longest matching path.
    pub fn find(&self, page: &AccessTarget<'_>) -> Option<&str> {
        let app = match self.by_host.get(page.host())?.as_slice() {
            [only] => only,
            several => {
                let path = page.path()?;
                several.iter().find(|app| is_at_or_below(path, &app.path))?
            }
        };
        Some(&app.name)
    }

    /// Whether several apps have their URLs at this host.
    pub fn is_shared(&self, host: &str) -> bool {
        self.by_host.get(host).is_some_and(|apps| apps.len() > 1)
    }
}
