//! Labelled gauge: a metric whose series follow the settings.

use std::collections::BTreeMap;

use metrics::gauge;

/// A gauge with a series for each of some names that come and go, such as those of apps.
pub struct LabelledGauge {
    name: &'static str,
    label: &'static str,
    values: BTreeMap<String, f64>,
}

impl LabelledGauge {
    pub fn new(name: &'static str, label: &'static str) -> Self {
        Self {
            name,
            label,
            values: BTreeMap::new(),
        }
    }

    /// The recorder cannot forget a series, so one that is gone becomes NaN, which no alert matches.
    pub fn replace(&mut self, values: BTreeMap<String, f64>) {
        for key in self.values.keys().chain(values.keys()) {
            let value = values.get(key).copied().unwrap_or(f64::NAN);
            gauge!(self.name, self.label => key.clone()).set(value);
        }
        self.values = values;
    }
}
