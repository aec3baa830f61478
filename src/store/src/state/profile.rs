//! Profile: the names of a person.
//!
//! It passes whole through sign-up, invitation, import, providers, pages, the API and storage.
//! `identity` normalises and checks it (`person_name`).

use serde::{Deserialize, Serialize};

/// What a person says about themselves. Each text may be empty.
///
/// In JSON, its members stand beside the others of an account (`#[serde(flatten)]`).
///
/// It cannot grow, because other values follow it in stored records ([`stored_names`]). Further
/// fields belong to `User`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Profile {
    pub first_name: String,
    pub last_name: String,
}

impl Profile {
    /// The names of the fields in forms, files and JSON.
    pub const FIELDS: [&str; 2] = ["first_name", "last_name"];

    /// A profile of someone who says no more than their name.
    pub fn with_names(first_name: impl Into<String>, last_name: impl Into<String>) -> Self {
        Self {
            first_name: first_name.into(),
            last_name: last_name.into(),
        }
    }

    /// Reads each field from the text that `text` finds under its name.
    ///
    /// # Errors
    /// Those of `text`.
    pub fn read<T: Into<String>, E>(
        mut text: impl FnMut(&'static str) -> Result<T, E>,
    ) -> Result<Self, E> {
        Self::default().try_map(|field, _| text(field))
    }

    /// Replaces each text by what `replace` returns for the name of the field and its text.
    ///
    /// # Errors
    /// Those of `replace`.
    pub fn try_map<T: Into<String>, E>(
        &self,
        mut replace: impl FnMut(&'static str, &str) -> Result<T, E>,
    ) -> Result<Self, E> {
        Ok(Self {
            first_name: replace("first_name", &self.first_name)?.into(),
            last_name: replace("last_name", &self.last_name)?.into(),
        })
    }

    /// The name as people read it; empty if the person gave none.
    ///
    /// Its script decides the order, not the reader's language: 山田 太郎 has the family name first on
    /// an English page, and Ada Stout has it last on a Japanese one.
    pub fn full_name(&self) -> String {
        // Japanese writes foreign names in katakana, and keeps their order
        let is_family_first = self.last_name.starts_with(is_east_asian)
            && self
                .first_name
                .starts_with(|it| is_east_asian(it) || is_katakana(it));
        if is_family_first {
            format!("{} {}", self.last_name, self.first_name)
        } else {
            self.name_for_apps()
        }
    }

    /// First and last name, for claims and headers. Apps may split or compare it, so its order is the
    /// same in every script.
    pub fn name_for_apps(&self) -> String {
        format!("{} {}", self.first_name, self.last_name)
            .trim()
            .to_owned()
    }
}

/// Whether this is a Chinese character, hiragana or hangul.
fn is_east_asian(letter: char) -> bool {
    matches!(
        letter,
        '\u{3041}'..='\u{309f}'
            | '\u{3400}'..='\u{9fff}'
            | '\u{ac00}'..='\u{d7a3}'
            | '\u{f900}'..='\u{faff}'
            | '\u{20000}'..='\u{3ffff}'
    )
}

fn is_katakana(letter: char) -> bool {
    matches!(letter, '\u{30a1}'..='\u{30ff}')
}

/// How stored records contain a profile (`#[serde(with)]`): its names alone, because nothing can
/// follow them there.
pub mod stored_names {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::Profile;

    pub fn serialize<S: Serializer>(profile: &Profile, serializer: S) -> Result<S::Ok, S::Error> {
        (&profile.first_name, &profile.last_name).serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Profile, D::Error> {
        let (first_name, last_name) = <(String, String)>::deserialize(deserializer)?;
        Ok(Profile::with_names(first_name, last_name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_read_by_their_json_names() {
        let mut names = Vec::new();
        let profile = Profile::read(|name| {
            names.push(name);
            Ok::<_, ()>(name.to_uppercase())
        });
        assert_eq!(names, Profile::FIELDS);
        let json = serde_json::to_value(profile.expect("read the fields")).expect("encode");
        for name in Profile::FIELDS {
            assert_eq!(json[name], name.to_uppercase());
        }
        assert_eq!(
            json.as_object().map(serde_json::Map::len),
            Some(names.len())
        );
    }

    #[test]
    fn script_decides_the_order_of_names() {
        for (first, last, shown) in [
            ("太郎", "山田", "山田 太郎"),
            ("エリカ", "𠮷田", "𠮷田 エリカ"),
            ("伟", "王", "王 伟"),
            ("민준", "김", "김 민준"),
            ("ジョン", "スミス", "ジョン スミス"),
            ("Ada", "李", "Ada 李"),
            ("", "山田", "山田"),
        ] {
            let profile = Profile::with_names(first, last);
            assert_eq!(profile.full_name(), shown);
            assert_eq!(profile.name_for_apps(), format!("{first} {last}").trim());
        }
    }

    #[test]
    fn full_name_has_no_blanks_around_it() {
        let full_name = |first: &str, last: &str| Profile::with_names(first, last).full_name();
        assert_eq!(full_name("Ada", "Stout"), "Ada Stout");
        assert_eq!(full_name("Ada", ""), "Ada");
        assert_eq!(full_name("", "Stout"), "Stout");
        assert_eq!(full_name("", ""), "");
    }
}
