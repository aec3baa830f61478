//! Labelled gauge: a metric whose series follow the settings.

use std::collections::BTreeMap;

use metrics::{Label, gauge};

/// A gauge with a series for each of some names that come and go, such as those of apps.
pub struct LabelledGauge<const LABELS: usize> {
    name: &'static str,
    labels: [&'static str; LABELS],
    values: BTreeMap<[String; LABELS], f64>,
}

impl<const LABELS: usize> LabelledGauge<LABELS> {
    pub fn new(name: &'static str, labels: [&'static str; LABELS]) -> Self {
        Self {
            name,
            labels,
            values: BTreeMap::new(),
        }
    }

    /// The recorder cannot forget a series, so one that is gone becomes NaN, which no alert matches.
    pub fn replace(&mut self, values: BTreeMap<[String; LABELS], f64>) {
        for key in self.values.keys().chain(values.keys()) {
            let value = values.get(key).copied().unwrap_or(f64::NAN);
            let pairs = self.labels.into_iter().zip(key.clone());
            let labels: Vec<Label> = pairs.map(|(name, text)| Label::new(name, text)).collect();
            gauge!(self.name, labels).set(value);
        }
        self.values = values;
    }
}
