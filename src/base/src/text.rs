//! Text: names something that people read, before their language is known.
//!
//! The words are in `templates/texts`. The crate `sojourn-languages` reads them, and
//! installs itself here as the translator. The core contains no words, so that a change in a
//! sentence does not compile it again. Without a translator, a text shows its id and its
//! arguments.

use std::borrow::Cow;
use std::fmt;
use std::sync::OnceLock;

use serde::{Serialize, Serializer};

/// Names a text of `templates/texts/en.ftl`: `text!("time-minutes", count = 5)`.
#[doc(hidden)]
#[macro_export]
macro_rules! named_text {
    ($id:literal $(, $name:ident = $value:expr)* $(,)?) => {
        $crate::text::Text::Named(Box::new($crate::text::NamedText {
            id: $id,
            arguments: vec![$((stringify!($name), $crate::text::Argument::from($value))),*],
        }))
    };
}
#[doc(inline)]
pub use named_text as text;

/// Something that people read. It displays and serializes as its words: in the reader's language
/// while a page is rendered, otherwise in English.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Text {
    /// A text that has translations; see [`text!`]. Boxed, because every result has room for an
    /// error.
    Named(Box<NamedText>),
    /// Words that have none: messages for operators and programs, and what people entered.
    Verbatim(Cow<'static, str>),
    /// See [`Text::into_sentence`].
    Sentence(Box<Text>),
}

/// The id of a text, and the values within it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedText {
    pub id: &'static str,
    pub arguments: Vec<(&'static str, Argument)>,
}

/// A value within a text. Numbers choose plural forms.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Argument {
    Number(i64),
    Text(Text),
}

/// What only the crate with the words can do.
#[derive(Debug, Clone, Copy)]
pub struct Translator {
    /// Finds the words of a text.
    pub translate: fn(&NamedText) -> String,
    /// Checks that operators can replace the text with this id. The error is a hint for them.
    pub check_id: fn(&str) -> Result<(), String>,
    /// Checks an operator's words for the text with this id. The error says what is wrong.
    pub check_replacement: fn(id: &str, words: &str) -> Result<(), String>,
}

static TRANSLATOR: OnceLock<Translator> = OnceLock::new();

/// Sets the translator of this process. Only the first call counts.
pub fn install_translator(translator: Translator) {
    TRANSLATOR.get_or_init(|| translator);
}

/// The translator of this process, if it has one.
pub(crate) fn translator() -> Option<&'static Translator> {
    TRANSLATOR.get()
}

impl Text {
    /// The id, unless the text is verbatim.
    pub fn id(&self) -> Option<&'static str> {
        match self {
            Self::Named(named) => Some(named.id),
            Self::Verbatim(_) => None,
            Self::Sentence(text) => text.id(),
        }
    }

    /// An error message as a sentence: capital first, full stop last. The command line shows some
    /// as fragments.
    #[must_use]
    pub fn into_sentence(self) -> Self {
        Self::Sentence(Box::new(self))
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Named(named) => match TRANSLATOR.get() {
                Some(translator) => f.write_str(&(translator.translate)(named)),
                None => f.write_str(&without_translator(named)),
            },
            Self::Verbatim(words) => f.write_str(words),
            Self::Sentence(text) => f.write_str(&to_sentence(&text.to_string())),
        }
    }
}

fn to_sentence(fragment: &str) -> String {
    let first_word = fragment.split(' ').next().unwrap_or_default();
    // a setting or a host keeps its spelling
    let is_name = first_word.trim_end_matches('.').contains(['.', '_']);
    let mut letters = fragment.chars();
    let first = letters.by_ref().take(usize::from(!is_name));
    let mut sentence: String = first.flat_map(char::to_uppercase).collect();
    sentence.extend(letters);
    // other scripts have other full stops
    let is_latin = |last: char| last.is_ascii() || last.is_lowercase();
    if sentence.ends_with(|last| is_latin(last) && !".!?".contains(last)) {
        sentence.push('.');
    }
    sentence
}

#[cfg(not(any(test, feature = "test-helpers")))]
fn without_translator(NamedText { id, arguments }: &NamedText) -> String {
    format!("{id} {arguments:?}")
}

/// Tests without a translator read English texts without variants from the file. Others show their
/// id.
#[cfg(any(test, feature = "test-helpers"))]
fn without_translator(NamedText { id, arguments }: &NamedText) -> String {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../templates/texts/en.ftl");
    let file = std::fs::read_to_string(path).unwrap_or_default();
    let start = format!("{id} = ");
    let line = file.lines().find_map(|line| line.strip_prefix(&start));
    let mut words = line
        .filter(|line| !line.ends_with("->"))
        .unwrap_or(id)
        .to_owned();
    for (name, argument) in arguments {
        let value = match argument {
            Argument::Number(number) => number.to_string(),
            Argument::Text(text) => text.to_string(),
        };
        words = words.replace(&format!("{{ ${name} }}"), &value);
    }
    words
}

impl Serialize for Text {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl Default for Text {
    fn default() -> Self {
        "".into()
    }
}

impl From<&'static str> for Text {
    fn from(words: &'static str) -> Self {
        Self::Verbatim(words.into())
    }
}

impl From<String> for Text {
    fn from(words: String) -> Self {
        Self::Verbatim(words.into())
    }
}

impl From<Text> for Argument {
    fn from(text: Text) -> Self {
        Self::Text(text)
    }
}

impl From<String> for Argument {
    fn from(words: String) -> Self {
        Self::Text(words.into())
    }
}

impl From<&str> for Argument {
    fn from(words: &str) -> Self {
        words.to_owned().into()
    }
}

impl From<&String> for Argument {
    fn from(words: &String) -> Self {
        words.clone().into()
    }
}

/// Chooses the variant `[true]` or `[false]`.
impl From<bool> for Argument {
    fn from(is_true: bool) -> Self {
        is_true.to_string().into()
    }
}

macro_rules! arguments_from_integers {
    ($($integer:ty),+) => {$(
        impl From<$integer> for Argument {
            fn from(number: $integer) -> Self {
                Self::Number(i64::try_from(number).unwrap_or(i64::MAX))
            }
        }
    )+};
}
arguments_from_integers!(i8, i16, i32, i64, u8, u16, u32, u64, usize);
