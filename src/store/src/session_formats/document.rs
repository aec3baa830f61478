//! Document: a value of any format, as a tree of maps, lists and scalars.
//!
//! It keeps only what a path can reach. Readers skip the rest, so no member can hide another. They give up on a
//! value with more parts than a session can have, which bounds their work and their memory.

use std::borrow::Cow;
use std::iter;

use serde_bytes::ByteBuf;
use smallvec::SmallVec;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

/// Containers below this depth are skipped.
pub(super) const DEPTH_MAX: usize = 12;
/// Later elements of a list are skipped.
const LIST_ELEMENTS_MAX: u32 = 100;
/// Most members, levels or opcodes of a value. Each takes at least one byte, so no session has more.
const PARTS_MAX: usize = REDIS_VALUE_BYTES_MAX;
/// Most names with escapes that one lookup decodes. No framework writes one.
const ESCAPED_NAMES_MAX: usize = 64;
/// An Express session has about this many members.
const USUAL_MEMBERS: usize = 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Value<'a> {
    Text(&'a [u8]),
    /// A JSON string with escapes, and with its quotes.
    Escaped(&'a [u8]),
    Integer(i64),
    /// Any other scalar, as it is shown: `null`, `0.5`.
    Word(&'a [u8]),
    /// Its number in the document.
    Container(u32),
}

impl<'a> Value<'a> {
    /// What a reader has skipped.
    pub const SKIPPED: Self = Self::Word(b"...");
    pub const NULL: Self = Self::Word(b"null");
    pub const TRUE: Self = Self::Word(b"true");
    pub const FALSE: Self = Self::Word(b"false");

    pub fn text(self) -> Option<Cow<'a, [u8]>> {
        match self {
            Self::Text(text) => Some(text.into()),
            // as bytes, because JavaScript may write half of a surrogate pair
            Self::Escaped(json) => serde_json::from_slice::<ByteBuf>(json)
                .ok()
                .map(|text| text.into_vec().into()),
            Self::Integer(_) | Self::Word(_) | Self::Container(_) => None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    Map,
    /// Its elements are named 0, 1, 2 and so on.
    List,
    /// An instance of a class of PHP.
    Object,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Member<'a> {
    pub name: Value<'a>,
    pub value: Value<'a>,
    previous: Option<u32>,
}

struct Container {
    shape: Shape,
    last: Option<u32>,
    len: u32,
}

/// A step of a format in which containers begin and end.
pub(super) enum Token<'a> {
    Scalar(Value<'a>),
    Open(Shape),
    Close,
}

/// The reader of such a format.
pub(super) trait Tokens<'a> {
    /// `None` for invalid input.
    fn read_token(&mut self) -> Option<Token<'a>>;

    /// Gets the container that the last token has opened, unless that is skipped.
    fn note_container(&mut self, _container: Value<'a>) {}
}

/// The members of each container form a linked list, because a pickle can add to any container at any time.
pub(super) struct Document<'a> {
    members: Vec<Member<'a>>,
    containers: Vec<Container>,
    steps: usize,
}

/// A container that is being read, and the name of its next member.
struct OpenContainer<'a> {
    container: Value<'a>,
    name: Option<Value<'a>>,
}

impl<'a> Document<'a> {
    pub fn new() -> Self {
        Self {
            members: Vec::new(),
            containers: Vec::new(),
            steps: 0,
        }
    }

    /// A reader without tokens calls it for each value or opcode. `None` if the reader must give up.
    pub fn count_step(&mut self) -> Option<()> {
        self.steps += 1;
        (self.steps <= PARTS_MAX).then_some(())
    }

    pub fn add_container(&mut self, shape: Shape) -> Value<'a> {
        if self.containers.is_empty() {
            self.members.reserve(USUAL_MEMBERS);
        }
        self.containers.push(Container {
            shape,
            last: None,
            len: 0,
        });
        Value::Container(self.containers.len() as u32 - 1)
    }

    /// Does nothing if `to` is a scalar.
    pub fn add_member(&mut self, to: Value<'a>, name: Value<'a>, value: Value<'a>) {
        let Value::Container(number) = to else { return };
        let container = &mut self.containers[number as usize];
        let previous = container.last.replace(self.members.len() as u32);
        container.len += 1;
        self.members.push(Member {
            name,
            value,
            previous,
        });
    }

    pub fn add_element(&mut self, to: Value<'a>, value: Value<'a>) {
        if let Some(len) = self.len(to).filter(|len| *len < LIST_ELEMENTS_MAX) {
            self.add_member(to, Value::Integer(len.into()), value);
        }
    }

    fn container(&self, value: Value<'_>) -> Option<&Container> {
        match value {
            Value::Container(number) => self.containers.get(number as usize),
            _ => None,
        }
    }

    /// `None` for a scalar.
    pub fn shape(&self, value: Value<'_>) -> Option<Shape> {
        self.container(value).map(|container| container.shape)
    }

    /// `None` for a scalar.
    pub fn len(&self, value: Value<'_>) -> Option<u32> {
        self.container(value).map(|container| container.len)
    }

    /// The last one first: of two members with one name, every language keeps the last.
    pub fn members(&self, of: Value<'_>) -> impl Iterator<Item = &Member<'a>> + use<'_, 'a> {
        let at = |number: Option<u32>| self.members.get(number? as usize);
        let last = self.container(of).and_then(|container| container.last);
        iter::successors(at(last), move |member| at(member.previous))
    }

    /// The value of the member with this name, or of the element with this number.
    pub fn get(&self, of: Value<'_>, name: &str) -> Option<Value<'a>> {
        let number = name.parse().ok();
        let mut escaped_names = 0;
        let has_name = |member: &&Member<'_>| match member.name {
            Value::Text(text) => text == name.as_bytes(),
            Value::Integer(index) => Some(index) == number,
            Value::Escaped(_) => {
                escaped_names += 1;
                escaped_names <= ESCAPED_NAMES_MAX
                    && member.name.text().as_deref() == Some(name.as_bytes())
            }
            Value::Word(_) | Value::Container(_) => false,
        };
        self.members(of).find(has_name).map(|member| member.value)
    }

    /// Reads one value of any depth, without recursion.
    pub fn read_tokens(&mut self, tokens: &mut impl Tokens<'a>) -> Option<Value<'a>> {
        let mut open = SmallVec::<OpenContainer<'a>, DEPTH_MAX>::new();
        loop {
            let value = match tokens.read_token()? {
                Token::Scalar(scalar) => scalar,
                Token::Open(shape) if self.keeps_next_container(&open) => {
                    let container = self.add_container(shape);
                    tokens.note_container(container);
                    open.push(OpenContainer {
                        container,
                        name: None,
                    });
                    continue;
                }
                Token::Open(_) => skip_container(tokens)?,
                Token::Close => open.pop().filter(|last| last.name.is_none())?.container,
            };
            match open.last_mut() {
                Some(parent) => self.add_to_open(parent, value),
                None => return Some(value),
            }
            if self.members.len() > PARTS_MAX {
                return None;
            }
        }
    }

    /// Whether a path could reach a container that begins inside these.
    fn keeps_next_container(&self, open: &[OpenContainer<'a>]) -> bool {
        let parent = open
            .last()
            .and_then(|parent| self.container(parent.container));
        let is_list_full = parent
            .is_some_and(|parent| parent.shape == Shape::List && parent.len >= LIST_ELEMENTS_MAX);
        open.len() < DEPTH_MAX && !is_list_full
    }

    fn add_to_open(&mut self, parent: &mut OpenContainer<'a>, value: Value<'a>) {
        match (self.shape(parent.container), parent.name.take(), value) {
            (Some(Shape::List), ..) => self.add_element(parent.container, value),
            (_, Some(name), _) => self.add_member(parent.container, name, value),
            // PHP writes a private property as NUL, its class, NUL, and its name
            (Some(Shape::Object), None, Value::Text(name)) => {
                parent.name = name.rsplit(|byte| *byte == 0).next().map(Value::Text);
            }
            (_, None, _) => parent.name = Some(value),
        }
    }
}

fn skip_container<'a>(tokens: &mut impl Tokens<'a>) -> Option<Value<'a>> {
    let mut depth = 1_usize;
    while (1..=PARTS_MAX).contains(&depth) {
        match tokens.read_token()? {
            Token::Scalar(_) => {}
            Token::Open(_) => depth += 1,
            Token::Close => depth -= 1,
        }
    }
    (depth == 0).then_some(Value::SKIPPED)
}

/// With the lowest byte first.
pub(super) fn little_endian(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .rev()
        .fold(0, |number, byte| number << 8 | u64::from(*byte))
}
