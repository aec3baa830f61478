//! Plan: what the client and the service do in one exchange.

use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::Semaphore;

use super::framing::{Body, Content, Framing};
use crate::fixtures::seeded_rng::SeededRng;

/// More than the socket buffers and the windows of HTTP/2 hold.
const HUGE_BYTES: usize = 8 << 20;
/// A prime, so that a piece in the wrong place changes the content.
const PATTERN_BYTES: usize = 65_521;
const SIZES: [usize; 7] = [0, 1, 900, 16_384, 65_535, 65_537, 200_000];
const PIECE_SIZES: [usize; 3] = [1_500, 16_384, 100_000];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Behaviour {
    Answers,
    /// The service responds before it reads the body.
    AnswersEarly,
    /// The service closes the connection before the end of its response.
    BreaksOff,
    /// The service reads the request, and closes the connection.
    HangsUp,
    /// The service closes a kept-alive connection just as the request arrives.
    ClosesIfReused,
    /// The service reads no body until `resume`.
    UploadStalls,
    /// The client reads no body until `resume`.
    DownloadStalls,
}

#[derive(Debug)]
pub struct Plan {
    /// The position among all plans.
    pub number: usize,
    pub behaviour: Behaviour,
    pub method: &'static str,
    pub target: &'static str,
    /// `None` exactly if the method is safe.
    pub upload: Option<Body>,
    pub status: u16,
    pub download: Body,
    /// Whether the response has `Connection: close`.
    pub closes: bool,
    /// Has no permits, so that only closing it ends a wait.
    stall: Semaphore,
}

/// Two exchanges that stall, and `count` others.
pub fn draw(rng: &mut SeededRng, count: u64) -> Arc<[Plan]> {
    let pattern: Vec<u8> = (0..PATTERN_BYTES).map(|_| rng.below(256) as u8).collect();
    let source = Bytes::from(pattern.repeat(HUGE_BYTES / PATTERN_BYTES + 2));
    let mut behaviours = vec![Behaviour::UploadStalls, Behaviour::DownloadStalls];
    behaviours.extend((0..count).map(|_| match rng.below(10) {
        0 => Behaviour::AnswersEarly,
        1 => Behaviour::BreaksOff,
        2 => Behaviour::HangsUp,
        3 => Behaviour::ClosesIfReused,
        4.. => Behaviour::Answers,
    }));
    let numbered = behaviours.into_iter().enumerate();
    numbered
        .map(|(number, behaviour)| Plan::draw(rng, &source, number, behaviour))
        .collect()
}

fn pick<T: Copy>(rng: &mut SeededRng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}

fn draw_body(rng: &mut SeededRng, source: &Bytes, size: usize, framing: Framing) -> Body {
    let start = rng.below(PATTERN_BYTES as u64) as usize;
    // small pieces of a huge body would take too long
    let piece_bytes_min = size / 128;
    Body {
        content: Content(source.slice(start..start + size)),
        framing,
        write_bytes: pick(rng, &PIECE_SIZES).max(piece_bytes_min),
        read_bytes: pick(rng, &PIECE_SIZES).max(piece_bytes_min),
    }
}

impl Plan {
    fn draw(rng: &mut SeededRng, source: &Bytes, number: usize, behaviour: Behaviour) -> Self {
        let safe = ["GET", "HEAD", "OPTIONS"];
        let changing = ["POST", "PUT", "PATCH", "DELETE"];
        let delimited = [Framing::Length, Framing::Chunked];
        let mut method = pick(rng, &[&safe[..], &changing[..]].concat());
        let mut status = pick(rng, &[200, 201, 204, 302, 304, 401, 404, 500, 503]);
        let mut upload_bytes = pick(rng, &SIZES);
        let mut download_bytes = pick(rng, &SIZES);
        let upload_framing = pick(rng, &delimited);
        let mut framing = pick(rng, &[Framing::Length, Framing::Chunked, Framing::Close]);
        match behaviour {
            Behaviour::Answers | Behaviour::HangsUp => {}
            Behaviour::AnswersEarly => {
                method = pick(rng, &changing);
                upload_bytes = pick(rng, &[900, 200_000, 2 << 20]);
                status = 413;
                download_bytes = 900;
            }
            Behaviour::BreaksOff => {
                method = pick(rng, &["GET", "POST"]);
                status = 200;
                download_bytes += 1;
                framing = pick(rng, &delimited);
            }
            Behaviour::ClosesIfReused => method = pick(rng, &safe),
            Behaviour::UploadStalls => {
                method = "POST";
                upload_bytes = HUGE_BYTES;
            }
            Behaviour::DownloadStalls => {
                method = "GET";
                status = 200;
                download_bytes = HUGE_BYTES;
            }
        }
        let upload = draw_body(rng, source, upload_bytes, upload_framing);
        Self {
            number,
            behaviour,
            method,
            target: pick(rng, &["/", "/a/B.txt", "/a/?b=%2F&b=+c", "/open/a?b"]),
            upload: changing.contains(&method).then_some(upload),
            status,
            download: draw_body(rng, source, download_bytes, framing),
            closes: framing == Framing::Close || rng.below(6) == 0,
            stall: Semaphore::new(0),
        }
    }

    /// Whether a response with this status has a body (RFC 9112, section 6.3).
    pub fn has_download(&self, status: u16) -> bool {
        self.method != "HEAD" && !matches!(status, 204 | 304)
    }

    /// Whether the service sends no complete response.
    pub fn fails(&self) -> bool {
        matches!(self.behaviour, Behaviour::BreaksOff | Behaviour::HangsUp)
    }

    pub fn stalls(&self) -> bool {
        matches!(
            self.behaviour,
            Behaviour::UploadStalls | Behaviour::DownloadStalls
        )
    }

    /// Waits for `resume` if the plan has this behaviour.
    pub async fn stall_if(&self, behaviour: Behaviour) {
        if self.behaviour == behaviour {
            assert!(self.stall.acquire().await.is_err());
        }
    }

    pub fn resume(&self) {
        self.stall.close();
    }
}
