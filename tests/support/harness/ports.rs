//! Ports: tests of the kit's reservation of ports, which run here so that they run only once.

use std::collections::HashSet;
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use crate::kit::ports::{free_address, reserve_port};

#[test]
fn free_addresses_are_never_reused() {
    let reserve = || (0..100).map(|_| free_address()).collect::<Vec<_>>();
    let threads: Vec<_> = (0..4).map(|_| std::thread::spawn(reserve)).collect();
    let all: Vec<_> = threads
        .into_iter()
        .flat_map(|thread| thread.join().expect("join a thread"))
        .collect();
    let distinct: HashSet<_> = all.iter().collect();
    assert_eq!(distinct.len(), all.len());
}

#[test]
fn port_of_another_server_is_not_reserved() {
    let server = TcpListener::bind("127.0.0.1:0").expect("bind a port");
    let port = server.local_addr().expect("read the address").port();
    assert_eq!(reserve_port(port), None);
}

#[test]
fn free_address_is_unused_while_programs_start() {
    let start_programs = || {
        for _ in 0..50 {
            Command::new("true").status().expect("run a program");
        }
    };
    std::thread::scope(|scope| {
        scope.spawn(start_programs);
        scope.spawn(start_programs);
        for _ in 0..500 {
            let address = free_address();
            assert!(TcpStream::connect(address).is_err(), "{address} accepts");
            TcpListener::bind(address).expect("listen on the free address");
        }
    });
}
