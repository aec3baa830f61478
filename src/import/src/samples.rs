//! Samples: the first distinct values of a column, by which an admin recognises it.
//!
//! Anything that may be a password, a hash or a token is left out.

use super::ReadOptions;
use super::column_names::{Field, Meaning, key, without_position};

/// Enough for all statuses of a staff list.
const KEPT_MAX: usize = 30;
const SHOWN_MAX: usize = 3;
const VALUE_CHARS_MAX: usize = 60;
/// A longer run of letters and digits is probably random.
const WORD_CHARS_MAX: usize = 19;
/// Parts of the keys of columns with secrets.
const SECRET_STEMS: &str = "pass pw hash salt secret token key credential otp recovery";

#[derive(Default)]
pub struct Samples {
    pub values: Vec<String>,
}

impl Samples {
    pub fn add(&mut self, text: &str) {
        let is_wanted = self.values.len() < KEPT_MAX && !text.is_empty();
        if is_wanted && is_showable(text) && !self.values.iter().any(|value| value == text) {
            self.values.push(text.to_owned());
        }
    }

    /// Those to show for a column with this name and meaning.
    pub fn show(&self, name: &str, meaning: Meaning, options: &ReadOptions) -> Vec<String> {
        let usual = Meaning::in_table(without_position(name), None, options);
        let mut fields = usual
            .into_iter()
            .chain([meaning])
            .filter_map(Meaning::field);
        let key = key(name);
        if fields.any(|field| {
            matches!(field, Field::PasswordHash | Field::PasswordSalt) || field.is_safeguard()
        }) || SECRET_STEMS.split(' ').any(|stem| key.contains(stem))
        {
            return Vec::new();
        }
        self.values.iter().take(SHOWN_MAX).cloned().collect()
    }
}

fn is_showable(text: &str) -> bool {
    let mut words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    text.chars().count() <= VALUE_CHARS_MAX
        && !text.contains(|letter: char| letter.is_control() || "${=".contains(letter))
        && words.all(|word| word.len() <= WORD_CHARS_MAX)
}
