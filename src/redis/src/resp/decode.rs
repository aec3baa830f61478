//! Decode: turns the bytes that a client sends into commands.
//!
//! A command is an array of bulk strings, or a text line (see `inline`). The arguments of an array
//! are slices of the read buffer. Each length is checked as it arrives, and complete arguments are
//! not scanned again when more bytes follow. So an announced length allocates nothing, and
//! single-byte packets cost no more than the bytes themselves. Error texts are those of Redis.
//!
//! A command above the limits is discarded as it arrives, except its keys, and reported after its last byte. So the
//! client can finish its write, read the error, and keep the connection.

use std::ops::Range;

use bytes::{Buf as _, Bytes, BytesMut};
use smallvec::SmallVec;
use sojourn_base::limits;

use super::inline;
use super::skipped_command::{Excess, SkippedCommand};
use crate::keyspace::parse_int;

/// The sizes above which a command is a protocol error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestLimits {
    args_max: i64,
    /// The error if a command has more arguments.
    args_error: &'static str,
    bulk_bytes_max: i64,
    /// The error if an argument is longer.
    bulk_error: &'static str,
    inline_bytes_max: usize,
}

impl RequestLimits {
    pub const AUTHENTICATED: Self = Self {
        args_max: limits::REDIS_SKIPPED_ARGS_MAX as i64,
        args_error: "invalid multibulk length",
        bulk_bytes_max: limits::REDIS_SKIPPED_BULK_BYTES_MAX as i64,
        bulk_error: "invalid bulk length",
        inline_bytes_max: limits::REDIS_INLINE_BYTES_MAX,
    };
    pub const UNAUTHENTICATED: Self = Self {
        args_max: limits::REDIS_UNAUTHENTICATED_ARGS_MAX as i64,
        args_error: "unauthenticated multibulk length",
        bulk_bytes_max: limits::REDIS_UNAUTHENTICATED_BULK_BYTES_MAX as i64,
        bulk_error: "unauthenticated bulk length",
        inline_bytes_max: limits::REDIS_UNAUTHENTICATED_BULK_BYTES_MAX,
    };
}

/// An error in the input, to be appended to "Protocol error: ".
#[derive(Debug, PartialEq, Eq)]
pub struct ProtocolError(pub String);

impl From<&str> for ProtocolError {
    fn from(what: &str) -> Self {
        Self(what.to_owned())
    }
}

/// Why the input has yielded no command.
#[derive(Debug, PartialEq, Eq)]
pub enum DecodeError {
    /// Nothing after it can be decoded.
    Protocol(ProtocolError),
    /// The command was skipped. The next one can be decoded.
    Oversized(Box<SkippedCommand>),
}

impl From<ProtocolError> for DecodeError {
    fn from(error: ProtocolError) -> Self {
        Self::Protocol(error)
    }
}

/// A line break follows each argument. As in Redis, it is not checked.
const LINE_BREAK_BYTES: usize = 2;
/// Most characters of a length, including its sign.
const LENGTH_CHARS_MAX: usize = 24;

/// Decodes commands, and remembers the complete arguments of a partial command.
#[derive(Default)]
pub struct Decoder {
    /// Scanned bytes of the partial command.
    scanned_bytes: usize,
    /// Where its complete arguments are in the input. Most commands have at most eight.
    args: SmallVec<Range<usize>, 8>,
    /// Arguments that are still missing; 0 before the first line.
    args_left: usize,
    /// Set while a command is skipped. `scanned_bytes` is then what remains to be discarded of the
    /// current argument, and may exceed the input.
    skipped: Option<Box<SkippedCommand>>,
}

impl Decoder {
    /// Removes the next command from the input. `None` if it is incomplete. Skips empty commands.
    ///
    /// # Errors
    /// The input is invalid, or the command was too large.
    pub fn decode(
        &mut self,
        input: &mut BytesMut,
        request_limits: RequestLimits,
    ) -> Result<Option<Vec<Bytes>>, DecodeError> {
        loop {
            if self.skipped.is_some() {
                self.skip_command(input, request_limits)?;
                return Ok(None);
            }
            let Some(first) = input.first() else {
                return Ok(None);
            };
            if *first != b'*' {
                match decode_inline(input, request_limits.inline_bytes_max)? {
                    Some(words) if words.is_empty() => continue,
                    words => return Ok(words),
                }
            }
            if self.args_left == 0 && !self.read_arg_count(input, request_limits)? {
                return Ok(None);
            }
            while self.args_left > 0 && self.skipped.is_none() {
                if !self.read_arg(input, request_limits)? {
                    return Ok(None);
                }
            }
            if self.skipped.is_some() {
                continue;
            }
            let command = input
                .split_to(std::mem::take(&mut self.scanned_bytes))
                .freeze();
            let args = std::mem::take(&mut self.args);
            if !args.is_empty() {
                return Ok(Some(
                    args.into_iter().map(|arg| command.slice(arg)).collect(),
                ));
            }
        }
    }

    /// Whether part of a command has arrived, so that more bytes will follow.
    pub fn is_partial(&self) -> bool {
        self.args_left > 0
    }

    /// Whether no command has begun, not even one that is being skipped.
    pub fn is_between_commands(&self) -> bool {
        !self.is_partial() && self.skipped.is_none()
    }

    /// Bytes that a partial command takes in addition to the input. With short arguments, they
    /// exceed it.
    pub fn args_bytes(&self) -> usize {
        match &self.skipped {
            Some(skipped) => skipped.kept_bytes(),
            None => self.args.len() * size_of::<Range<usize>>(),
        }
    }

    /// Reads the first line of a command. Returns whether it is complete.
    fn read_arg_count(
        &mut self,
        input: &[u8],
        request_limits: RequestLimits,
    ) -> Result<bool, ProtocolError> {
        let Some((count, end)) = read_length(input, 1, "invalid multibulk length")? else {
            return Ok(false);
        };
        if count > request_limits.args_max {
            return Err(request_limits.args_error.into());
        }
        // Redis treats a negative number as an empty command
        self.args_left = usize::try_from(count).unwrap_or(0);
        self.scanned_bytes = end;
        if self.args_left > limits::REDIS_ARGS_MAX {
            self.begin_skipping(input, Excess::Command);
        }
        Ok(true)
    }

    /// Reads the next argument, or finds that it is too large. Returns `false` if that needs more
    /// input.
    fn read_arg(
        &mut self,
        input: &[u8],
        request_limits: RequestLimits,
    ) -> Result<bool, ProtocolError> {
        let Some(arg) = self.locate_arg(input, request_limits)? else {
            return Ok(false);
        };
        let next = arg.end + LINE_BREAK_BYTES;
        if arg.len() > limits::REDIS_BULK_BYTES_MAX {
            self.begin_skipping(input, Excess::Argument);
        } else if next > limits::BULK_BYTES_MAX {
            self.begin_skipping(input, Excess::Command);
        } else if input.len() < next {
            return Ok(false);
        } else {
            self.args.push(arg);
            self.args_left -= 1;
            self.scanned_bytes = next;
        }
        Ok(true)
    }

    #[cold]
    fn begin_skipping(&mut self, input: &[u8], excess: Excess) {
        let mut skipped = SkippedCommand::new(excess);
        for arg in std::mem::take(&mut self.args) {
            skipped.add(&input[arg]);
        }
        self.skipped = Some(Box::new(skipped));
    }

    /// Discards what has arrived of an oversized command.
    ///
    /// # Errors
    /// `Oversized` after its last byte; `Protocol`.
    #[cold]
    fn skip_command(
        &mut self,
        input: &mut BytesMut,
        request_limits: RequestLimits,
    ) -> Result<(), DecodeError> {
        loop {
            let arrived = self.scanned_bytes.min(input.len());
            input.advance(arrived);
            self.scanned_bytes -= arrived;
            if self.scanned_bytes > 0 {
                return Ok(());
            }
            if let Some(oversized) = self.skipped.take_if(|_| self.args_left == 0) {
                return Err(DecodeError::Oversized(oversized));
            }
            let Some(arg) = self.locate_arg(input, request_limits)? else {
                return Ok(());
            };
            let next = arg.end + LINE_BREAK_BYTES;
            if let Some(skipped) = &mut self.skipped {
                match input.get(arg.clone()) {
                    Some(word) => skipped.add(word),
                    None if skipped.keeps_next(arg.len()) => return Ok(()),
                    None => skipped.add(&[]),
                }
            }
            self.args_left -= 1;
            self.scanned_bytes = next;
        }
    }

    /// Where the next argument will be in the input; `None` if its length has not arrived.
    #[inline]
    fn locate_arg(
        &self,
        input: &[u8],
        request_limits: RequestLimits,
    ) -> Result<Option<Range<usize>>, ProtocolError> {
        let Some(marker) = input.get(self.scanned_bytes) else {
            return Ok(None);
        };
        if *marker != b'$' {
            return Err(ProtocolError(format!(
                "expected '$', got '{}'",
                printable_char(*marker)
            )));
        }
        let found = read_length(input, self.scanned_bytes + 1, "invalid bulk length")?;
        let Some((bytes, start)) = found else {
            return Ok(None);
        };
        if bytes > request_limits.bulk_bytes_max {
            return Err(request_limits.bulk_error.into());
        }
        let end = start + usize::try_from(bytes).map_err(|_| "invalid bulk length")?;
        Ok(Some(start..end))
    }
}

/// Removes the next line from the input and splits it. `None` if the line is incomplete.
fn decode_inline(input: &mut BytesMut, max: usize) -> Result<Option<Vec<Bytes>>, ProtocolError> {
    let Some(end) = input.iter().take(max + 2).position(|byte| *byte == b'\n') else {
        return if input.len() > max {
            Err("too big inline request".into())
        } else {
            Ok(None)
        };
    };
    let line = input.split_to(end + 1);
    let line = &line[..end];
    let line = line.trim_suffix(b"\r");
    inline::split_words(line)
        .map(Some)
        .ok_or_else(|| "unbalanced quotes in request".into())
}

/// Reads the length at `at`, with the rules of Redis. Returns it and the start of the next line;
/// `None` if the line is incomplete, and `error` if it is invalid.
fn read_length(
    input: &[u8],
    at: usize,
    error: &str,
) -> Result<Option<(i64, usize)>, ProtocolError> {
    #[cfg(test)]
    tests::LENGTHS_READ.set(tests::LENGTHS_READ.get() + 1);
    let rest = &input[at..];
    // fast path for the usual short lengths
    if let [digit @ b'0'..=b'9', b'\r', b'\n', ..] = rest {
        return Ok(Some((i64::from(digit - b'0'), at + 3)));
    }
    let Some(end) = rest
        .iter()
        .take(LENGTH_CHARS_MAX)
        .position(|byte| *byte == b'\r')
    else {
        return if rest.len() < LENGTH_CHARS_MAX {
            Ok(None)
        } else {
            Err(error.into())
        };
    };
    let Some(line_feed) = rest.get(end + 1) else {
        return Ok(None);
    };
    let length = parse_int(&rest[..end])
        .filter(|length| *line_feed == b'\n' && *length <= i64::from(i32::MAX));
    length
        .map(|length| Some((length, at + end + 2)))
        .ok_or_else(|| error.into())
}

fn printable_char(byte: u8) -> char {
    if byte.is_ascii_graphic() || byte == b' ' {
        char::from(byte)
    } else {
        '?'
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;
    use proptest::prelude::*;

    thread_local! {
        /// The work of the decoder: it reads only the lengths of arguments, and skips their bytes.
        pub(super) static LENGTHS_READ: Cell<usize> = const { Cell::new(0) };
    }

    /// Decodes complete commands that arrive in packets.
    fn decode_all<'a>(
        packets: impl IntoIterator<Item = &'a [u8]>,
        request_limits: RequestLimits,
    ) -> Result<Vec<Vec<Bytes>>, DecodeError> {
        let mut decoder = Decoder::default();
        let mut buffer = BytesMut::new();
        let mut found = Vec::new();
        for packet in packets {
            buffer.extend_from_slice(packet);
            while let Some(call) = decoder.decode(&mut buffer, request_limits)? {
                found.push(call);
            }
        }
        assert!(buffer.is_empty());
        Ok(found)
    }

    /// Encodes a command, as a text line if it consists of words.
    fn encode(command: &[String]) -> String {
        if command
            .iter()
            .all(|arg| arg.starts_with(char::is_alphabetic))
        {
            return command.join(" ") + "\r\n";
        }
        let args: String = command
            .iter()
            .map(|arg| format!("${}\r\n{arg}\r\n", arg.len()))
            .collect();
        format!("*{}\r\n{args}", command.len())
    }

    fn decode_error(input: &[u8], request_limits: RequestLimits) -> String {
        match decode_all([input], request_limits) {
            Err(DecodeError::Protocol(ProtocolError(text))) => text,
            other => panic!("expected a protocol error: {other:?}"),
        }
    }

    #[test]
    fn slowly_sent_command_is_decoded_in_linear_time() {
        let args: Vec<String> = (0..2_000).map(|n| n.to_string()).collect();
        let input = encode(&args);
        for packet_bytes in [200, 7, 1] {
            let packets = input.as_bytes().chunks(packet_bytes);
            // each packet may repeat the one argument that was incomplete before it
            let linear = args.len()..=args.len() + packets.len();
            LENGTHS_READ.set(0);
            let commands = decode_all(packets, RequestLimits::AUTHENTICATED).expect("decode");
            assert_eq!(commands, [args.as_slice()]);
            let read = LENGTHS_READ.get();
            assert!(
                linear.contains(&read),
                "read {read} lengths instead of {linear:?}"
            );
        }
    }

    #[test]
    fn commands_are_decoded_from_any_packets() {
        let text =
            b"*2\r\n$3\r\nGET\r\n$4\r\nk\r\nx\r\n*0\r\n*-1\r\n\r\nPING\r\n*1\r\n$4\r\nPING\r\n";
        let expected = [vec!["GET", "k\r\nx"], vec!["PING"], vec!["PING"]];
        for packet_bytes in [1, text.len()] {
            let packets = text.chunks(packet_bytes);
            assert_eq!(
                decode_all(packets, RequestLimits::UNAUTHENTICATED).unwrap(),
                expected
            );
        }
    }

    #[test]
    fn error_texts_are_those_of_redis() {
        for (input, text) in [
            (&b"*x\r\n"[..], "invalid multibulk length"),
            (b"*01\r\n", "invalid multibulk length"),
            (b"*1000000000000000000000000000", "invalid multibulk length"),
            (b"*16777217\r\n", "invalid multibulk length"),
            (b"*1\r\n+OK\r\n", "expected '$', got '+'"),
            (b"*1\r\n*1\r\n*1\r\n", "expected '$', got '*'"),
            (b"*1\r\n\xff", "expected '$', got '?'"),
            (b"*1\r\n$-1\r\n", "invalid bulk length"),
            (b"*1\r\n$99999999999\r\n", "invalid bulk length"),
        ] {
            assert_eq!(
                decode_error(input, RequestLimits::AUTHENTICATED),
                text,
                "{}",
                String::from_utf8_lossy(input)
            );
        }
        assert_eq!(
            decode_error(b"*11\r\n", RequestLimits::UNAUTHENTICATED),
            "unauthenticated multibulk length"
        );
        assert_eq!(
            decode_error(b"*1\r\n$16385\r\n", RequestLimits::UNAUTHENTICATED),
            "unauthenticated bulk length"
        );
    }

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn oversized_commands_are_skipped_without_buffering() {
        let arg = |bytes: usize| format!("${bytes}\r\n{}\r\n", "*".repeat(bytes));
        let long = arg(limits::REDIS_BULK_BYTES_MAX + 1);
        let many = limits::REDIS_ARGS_MAX + 1;
        let pairs = [arg(2), arg(8_000_000), arg(3), arg(60_000)]
            .concat()
            .repeat(9);
        for (command, excess, lengths) in [
            (
                format!("*4\r\n{}{}{long}{}", arg(3), arg(2), arg(0)),
                Excess::Argument,
                vec![3, 2, 0, 0],
            ),
            (format!("*1\r\n{long}"), Excess::Argument, vec![0]),
            (
                format!("*37\r\n$4\r\nMSET\r\n{pairs}"),
                Excess::Command,
                [vec![4], [2, 0, 3, 0].repeat(9)].concat(),
            ),
            (
                format!("*{many}\r\n{}", arg(1).repeat(many)),
                Excess::Command,
                vec![1; many],
            ),
        ] {
            let mut decoder = Decoder::default();
            let mut input = BytesMut::new();
            let (last_byte, start) = command.as_bytes().split_last().unwrap();
            for packet in start.chunks(9_973) {
                input.extend_from_slice(packet);
                let decoded = decoder.decode(&mut input, RequestLimits::AUTHENTICATED);
                assert_eq!(decoded, Ok(None));
            }
            assert!(input.is_empty());
            input.extend_from_slice(&[*last_byte]);
            input.extend_from_slice(b"*1\r\n$4\r\nPING\r\n");
            let mut next = || decoder.decode(&mut input, RequestLimits::AUTHENTICATED);
            let Err(DecodeError::Oversized(skipped)) = next() else {
                panic!("the command was not skipped");
            };
            assert_eq!(skipped.excess, excess);
            let kept = skipped.into_call().0;
            assert!(kept.iter().map(Bytes::len).eq(lengths));
            assert_eq!(next(), Ok(Some(vec![Bytes::from_static(b"PING")])));
        }
    }

    #[test]
    fn announced_length_allocates_nothing() {
        let mut buffer = BytesMut::from(&b"*100000\r\n$2000000\r\nabc"[..]);
        let before = buffer.capacity();
        let mut decoder = Decoder::default();
        assert_eq!(
            decoder.decode(&mut buffer, RequestLimits::AUTHENTICATED),
            Ok(None)
        );
        assert_eq!(buffer.capacity(), before);
        assert_eq!(decoder.args_bytes(), 0);
        assert!(decoder.is_partial());
    }

    #[test]
    fn line_above_limit_is_refused() {
        let mut long = BytesMut::from(&[b'x'; 20][..]);
        assert_eq!(
            decode_inline(&mut long, 10),
            Err("too big inline request".into())
        );
        let mut short = BytesMut::from(&b"PING"[..]);
        assert_eq!(decode_inline(&mut short, 10), Ok(None));
        short.extend_from_slice(b"\r\nX");
        assert_eq!(
            decode_inline(&mut short, 10),
            Ok(Some(vec![Bytes::from_static(b"PING")]))
        );
        assert_eq!(&short[..], b"X");
    }

    proptest! {
        #[test]
        fn any_split_gives_the_same_commands(
            commands in prop::collection::vec(prop::collection::vec("[a-z]{1,9}|[0-9$*\r\n]{0,9}", 1..12), 0..9),
            packet_ends in prop::collection::vec(prop::bool::weighted(0.1), 1..99),
        ) {
            let stream: String = commands.iter().map(|command| encode(command)).collect();
            let mut ends = packet_ends.iter().cycle();
            let packets = stream.as_bytes().split_inclusive(|_| ends.next() == Some(&true));
            prop_assert_eq!(decode_all(packets, RequestLimits::AUTHENTICATED).unwrap(), commands);
        }

        #[test]
        fn endless_input_needs_a_bounded_buffer(
            start in "(\\*[1-9]\r\n|\\$[1-9][0-9]{0,4}\r\n|\\PC{0,9}|\r\n){0,9}",
        ) {
            let most = limits::REDIS_UNAUTHENTICATED_ARGS_MAX * (limits::REDIS_UNAUTHENTICATED_BULK_BYTES_MAX + 32);
            let mut decoder = Decoder::default();
            let mut buffer = BytesMut::from(start.as_bytes());
            // ends with an error, because the line or the next argument is invalid
            while let Ok(command) = decoder.decode(&mut buffer, RequestLimits::UNAUTHENTICATED) {
                if command.is_none() {
                    prop_assert!(buffer.len() <= most);
                    buffer.extend_from_slice(&[b'x'; 999]);
                }
            }
        }
    }
}
