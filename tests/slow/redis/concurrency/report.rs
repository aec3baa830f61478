//! Report: sums up what the rules found in all rounds.

use std::fmt;

use super::history::History;
use super::rules::{Finding, RULES};

/// A rule with fewer cases was not exercised.
const CASES_MIN: usize = 5;

#[derive(Default)]
pub struct Report {
    rounds: usize,
    /// In the order of [`RULES`].
    findings: [Finding; RULES.len()],
}

impl Report {
    pub fn add(&mut self, history: &History) {
        self.rounds += 1;
        for (rule, total) in RULES.iter().zip(&mut self.findings) {
            let finding = (rule.check)(history);
            total.cases += finding.cases;
            total.violations.extend(finding.violations);
        }
    }

    /// Whether each rule was either exercised or broken.
    pub fn is_conclusive(&self) -> bool {
        self.findings
            .iter()
            .all(|finding| finding.cases >= CASES_MIN || !finding.violations.is_empty())
    }

    pub fn has_passed(&self) -> bool {
        self.is_conclusive()
            && self
                .findings
                .iter()
                .all(|finding| finding.violations.is_empty())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{} rounds:", self.rounds)?;
        for (number, (rule, finding)) in (1..).zip(RULES.iter().zip(&self.findings)) {
            let Finding { cases, violations } = finding;
            let verdict = match violations.len() {
                0 if *cases < CASES_MIN => "NOT EXERCISED".to_owned(),
                0 => "holds".to_owned(),
                count => format!("BROKEN {count} times"),
            };
            writeln!(
                formatter,
                "{number}. {}: {verdict} ({cases} {})",
                rule.text, rule.cases
            )?;
            if let Some(example) = violations.first() {
                writeln!(formatter, "   for example: {example}")?;
            }
        }
        Ok(())
    }
}
