//! Three servers: runs `docs/start/three-servers.md` on the result of the guide for one.
//!
//! Each server has its own loopback address, with the same port for HTTPS. The connectors of step 3
//! need the same port of `127.0.0.1` on each server, so `tests/programs guides` runs that step.

use std::fs;
use std::net::SocketAddr;

use regex_lite::Regex;

use super::{PASSWORD, REDIRECT, Server};
use crate::harness::{Pebble, free_address};
use crate::kit::wait::until;

const GUIDE: &str = include_str!("../../../../docs/start/three-servers.md");
const NAMES: [&str; 3] = ["server1", "server2", "server3"];
const CLUSTER_ADDRESSES: [&str; 3] = ["10.0.0.7:3001", "10.0.0.8:3001", "10.0.0.9:3001"];

fn follow(servers: &mut [Server; 3], text: &str) {
    let fence =
        Regex::new(r"(?ms)^```sh on=(\S+)([^\n]*)\n(.*?)^```$").expect("compile the pattern");
    assert_eq!(fence.find_iter(text).count(), text.matches("```sh").count());
    for block in fence.captures_iter(text) {
        for name in block[1].split(',') {
            let at = NAMES.iter().position(|it| *it == name);
            let server = &mut servers[at.expect("find the server")];
            match (block[2].trim(), block[3].trim()) {
                ("", script) => drop(server.run(script)),
                ("needs=systemd", "systemctl restart sojourn") => server.restart(),
                ("needs=systemd", "systemctl stop sojourn") => server.stop(),
                ("needs=systemd", "systemctl start sojourn") => server.start(&[REDIRECT]),
                ("needs=systemd", script) if script.starts_with("apt install") => {
                    server.unpack();
                    // the copied file names a folder below the root of server1
                    let folder = server.path("var/lib/sojourn-backups").display().to_string();
                    server.start(&[REDIRECT, ("SOJOURN_BACKUP_FOLDER", folder.as_str())]);
                }
                ("needs=ssh", script) if script.starts_with("scp shared.toml join-token ") => {
                    copy_files(servers)
                }
                other => panic!("the test cannot run {other:?}"),
            }
        }
    }
}

fn copy_files([first, others @ ..]: &[Server; 3]) {
    for other in others {
        for file in ["shared.toml", "join-token"] {
            fs::copy(first.path(file), other.path(file)).expect("copy a file");
        }
    }
}

/// Waits until a browser with these cookies finds `expected` at the URL.
fn expect_page(server: &Server, cookies: &str, url: &str, expected: &str) {
    server.write("cookies", cookies);
    until(&format!("{} serves {url}", server.https), || {
        let page = server.try_run(&format!(
            "curl -fsL -b cookies -H 'Accept: text/html' {url}"
        ));
        String::from_utf8_lossy(&page.stdout).contains(expected)
    });
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Pebble (tests/all)"]
async fn guide_for_three_servers_works_as_written() {
    let port = free_address().port();
    let pebble = Pebble::start(port).await;
    let addresses = [1_u8, 2, 3].map(|host| SocketAddr::from(([127, 0, 0, host], port)));
    let mut servers = addresses.map(|https| Server::new(https, &pebble));
    servers[0].follow_guide();
    let cookies = servers[0].run(&format!(
        "echo '{PASSWORD}' | sojourn user add ada@example.com --password-stdin >&2
         sojourn group join staff ada@example.com >&2
         curl -fsS -o /dev/null -c - -H 'Origin: https://id.example.com' -d email=ada@example.com \
             --data-urlencode 'password={PASSWORD}' https://id.example.com/login"
    ));
    for (server, in_guide) in servers.iter_mut().zip(CLUSTER_ADDRESSES) {
        server.cluster_listen = Some((in_guide, free_address()));
    }

    let (growth, rest) = GUIDE.split_once("## 5.").expect("find the failure");
    follow(&mut servers, growth);
    for server in &servers {
        expect_page(
            server,
            &cookies,
            "https://wiki.example.com",
            "Remote-Groups: staff",
        );
    }
    until("all nodes vote", || {
        let nodes = servers[0].try_run("sojourn cluster status --json").stdout;
        String::from_utf8_lossy(&nodes).matches("\"voter\"").count() == 2
    });

    let (failure, recovery) = rest.split_once("Then start").expect("find the restart");
    follow(&mut servers, failure);
    pebble.set_address("id.example.com", "127.0.0.3").await;
    servers[1].run("sojourn certificate renew id.example.com");
    for server in &servers[1..] {
        expect_page(
            server,
            &cookies,
            "https://id.example.com/account",
            "ada@example.com",
        );
    }

    follow(&mut servers, recovery);
    let status = servers[2].run("until sojourn status; do sleep 1; done");
    assert!(!status.contains("is off on"), "{status}");
}
