//! RESP: encodes commands, finds the end of a reply, and has a blocking client.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{TcpStream, ToSocketAddrs};

use redis::{Value, parse_redis_value};

use super::wait::PATIENCE;

/// A connection that sends nothing by itself, and returns replies as they are, pushes included.
pub struct RespConnection {
    stream: TcpStream,
    /// Received bytes that are not decoded yet.
    buffer: Vec<u8>,
}

impl RespConnection {
    pub fn to(address: impl ToSocketAddrs) -> Self {
        let stream = TcpStream::connect(address).expect("connect to the server");
        stream
            .set_read_timeout(Some(PATIENCE))
            .expect("set the timeout");
        stream.set_nodelay(true).expect("set TCP_NODELAY");
        Self {
            stream,
            buffer: Vec::new(),
        }
    }

    /// Sends a command and waits for its reply. The error is the server's.
    pub fn call(&mut self, words: &[impl AsRef<[u8]>]) -> Result<Value, String> {
        self.write(&encode_command(&Vec::from_iter(
            words.iter().map(AsRef::as_ref),
        )));
        match self.read() {
            Value::ServerError(error) => Err(format!(
                "-{} {}",
                error.code(),
                error.details().unwrap_or_default()
            )),
            reply => Ok(reply),
        }
    }

    pub fn write(&mut self, bytes: &[u8]) {
        self.stream.write_all(bytes).expect("write to the server");
    }

    /// The next reply or push.
    pub fn read(&mut self) -> Value {
        let mut chunk = [0; 4096];
        loop {
            if let Some(length) = reply_length(&self.buffer) {
                let reply = parse_redis_value(&self.buffer[..length]).expect("parse the reply");
                self.buffer.drain(..length);
                return reply;
            }
            match self.stream.read(&mut chunk) {
                Ok(0) => panic!("closed after {:?}", String::from_utf8_lossy(&self.buffer)),
                Ok(n) => self.buffer.extend_from_slice(&chunk[..n]),
                Err(e) if e.kind() == ErrorKind::Interrupted => {}
                Err(e) => panic!("{e} after {:?}", String::from_utf8_lossy(&self.buffer)),
            }
        }
    }
}

pub fn encode_command(words: &[&[u8]]) -> Vec<u8> {
    let mut command = format!("*{}\r\n", words.len()).into_bytes();
    for word in words {
        write!(command, "${}\r\n", word.len()).expect("encode a length");
        command.extend_from_slice(word);
        command.extend_from_slice(b"\r\n");
    }
    command
}

/// The length of the first reply in bytes, if it is complete.
pub fn reply_length(bytes: &[u8]) -> Option<usize> {
    let end = bytes.windows(2).position(|pair| pair == b"\r\n")? + 2;
    let number = || {
        std::str::from_utf8(&bytes[1..end - 2])
            .ok()?
            .parse::<i64>()
            .ok()
    };
    let items =
        |count: usize| (0..count).try_fold(end, |at, _| Some(at + reply_length(&bytes[at..])?));
    let count = |each: usize| items(usize::try_from(number()?).unwrap_or(0) * each);
    match bytes[0] {
        b'$' | b'=' | b'!' => match usize::try_from(number()?) {
            Ok(length) if bytes.len() >= end + length + 2 => Some(end + length + 2),
            Ok(_) => None,
            Err(_) => Some(end),
        },
        b'*' | b'~' | b'>' => count(1),
        b'%' => count(2),
        _ => Some(end),
    }
}
