//! Delay: a TCP proxy that passes on all bytes after a fixed time, as a long link does.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

/// Most bytes that a proxy passes on at once.
const CHUNK_BYTES: usize = 256 << 10;

/// Starts a proxy for the node at `target`, and returns its address. It runs until this process
/// ends.
///
/// It uses threads, because the timers of tokio are up to a millisecond late.
pub fn start_proxy(target: SocketAddr, delay: Duration) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("bind a free port");
    let address = listener.local_addr().expect("read the address");
    thread::spawn(move || {
        for near in listener.incoming() {
            let near = near.expect("accept a connection");
            // fails while the node is not running
            let Ok(far) = TcpStream::connect(target) else {
                continue;
            };
            for stream in [&near, &far] {
                stream.set_nodelay(true).expect("set TCP_NODELAY");
            }
            let clone = |stream: &TcpStream| stream.try_clone().expect("clone the connection");
            delay_bytes(clone(&near), clone(&far), delay);
            delay_bytes(far, near, delay);
        }
    });
    address
}

/// Passes on all bytes of one direction, in their order, `delay` after they have arrived.
fn delay_bytes(mut from: TcpStream, mut to: TcpStream, delay: Duration) {
    let (sender, delayed) = mpsc::channel::<(Instant, Vec<u8>)>();
    thread::spawn(move || {
        let mut chunk = vec![0; CHUNK_BYTES];
        while let Ok(count @ 1..) = from.read(&mut chunk) {
            // fails if the receiver has closed the connection
            if sender
                .send((Instant::now() + delay, chunk[..count].to_vec()))
                .is_err()
            {
                return;
            }
        }
    });
    thread::spawn(move || {
        for (due, chunk) in delayed {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            if to.write_all(&chunk).is_err() {
                break;
            }
        }
        // fails if the receiver has closed the connection
        let _ = to.shutdown(Shutdown::Write);
    });
}
