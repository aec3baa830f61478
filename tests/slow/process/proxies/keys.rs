//! Keys: Git and curl reach Apache's Git and WebDAV services through nginx and Caddy with a key.
//!
//! Apache writes the credentials that it receives to its log. Both clients send their password only
//! after a challenge. Chromium follows a guest link through the same proxies.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use super::front::{RunningProxy, dir};
use super::services::HeaderEchoService;
use crate::fixtures::chromium::{Chromium, JavaScript};
use crate::fixtures::page_check::SUBMIT;
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::wait::until;

const RULES: &str = r#"
access = [{ host = "127.0.0.1", keys = true, passes = true }, { host = "localhost", keys = true }]
"#;

const APACHE: &str = r#"
ServerName 127.0.0.1
ServerRoot ROOT
DefaultRuntimeDir ROOT
PidFile ROOT/pid
ErrorLog ROOT/errors
Listen ADDRESS
User #65534
Group #65534
LoadModule mpm_prefork_module /usr/lib/apache2/modules/mod_mpm_prefork.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule alias_module /usr/lib/apache2/modules/mod_alias.so
LoadModule cgi_module /usr/lib/apache2/modules/mod_cgi.so
LoadModule env_module /usr/lib/apache2/modules/mod_env.so
LoadModule dav_module /usr/lib/apache2/modules/mod_dav.so
LoadModule dav_fs_module /usr/lib/apache2/modules/mod_dav_fs.so
CustomLog ROOT/requests "%m %U user=%{Remote-Email}i credentials=%{Authorization}i,%{Sojourn-Token}i"
DocumentRoot ROOT/files
DavLockDB ROOT/files/locks
<Location /dav>
    Dav On
</Location>
SetEnv GIT_PROJECT_ROOT ROOT/files
SetEnv GIT_HTTP_EXPORT_ALL 1
SetEnv GIT_CONFIG_GLOBAL ROOT/gitconfig
ScriptAlias /git/ GIT/git-http-backend/
"#;

const GIT_CONFIG: &str = "[safe]\ndirectory = *\n[http]\nreceivepack = true\n";

/// Runs a client in this directory, without the settings of the user who runs the tests.
fn run(directory: &Path, command: &str) -> Output {
    let mut words = command.split(' ');
    let mut client = Command::new(words.next().expect("name a program"));
    client.args(words).current_dir(directory).env_clear();
    client.env("PATH", std::env::var_os("PATH").unwrap_or_default());
    client.env("GIT_TERMINAL_PROMPT", "0");
    client.output().expect("run the client")
}

fn done(directory: &Path, command: &str) -> String {
    let output = run(directory, command);
    assert!(output.status.success(), "{command}: {output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// Starts Apache with an empty repository and an empty WebDAV folder. Returns its log, too.
fn start_service() -> (RunningProxy, PathBuf) {
    let dir = dir();
    let root = dir.path().to_owned();
    let address = free_address();
    let config = APACHE
        .replace("GIT/", &format!("{}/", done(&root, "git --exec-path")))
        .replace(" ROOT", &format!(" {}", root.display()))
        .replace("ADDRESS", &address);
    fs::write(root.join("apache.conf"), config).expect("write the file");
    fs::write(root.join("gitconfig"), GIT_CONFIG).expect("write the file");
    fs::create_dir_all(root.join("files/dav")).expect("create the folder");
    done(
        &root,
        "git init --bare --initial-branch=main files/notes.git",
    );
    // if the tests run as root, Apache does not
    done(&root, "chmod -R a+rwX files");
    let file = root.join("apache.conf").display().to_string();
    let apache = RunningProxy::run("/usr/sbin/apache2", &["-X", "-f", &file], (dir, address));
    (apache, root.join("requests"))
}

fn start_node() -> (NodeSetup, NodeProcess) {
    let setup = place();
    fs::write(setup.file("sojourn.toml"), RULES).expect("write the file");
    let node = setup.start();
    setup.done(&["user", "add", "ada@example.com"]);
    (setup, node)
}

#[test]
#[ignore = "needs reverse proxies and real clients (.ci/run)"]
fn git_and_webdav_work_with_a_key() {
    let (setup, node) = start_node();
    let add_key = |only| {
        let args = [
            "token",
            "add",
            "ada@example.com",
            "--name",
            "laptop",
            "--only",
            only,
        ];
        setup.done(&args).trim().to_owned()
    };
    let git_key = add_key("127.0.0.1/git/notes.git");
    let dav_key = add_key("127.0.0.1/dav");
    for start_proxy in [RunningProxy::nginx, RunningProxy::caddy] {
        let (service, log) = start_service();
        let proxy = start_proxy(&node, service.url.trim_start_matches("http://"));
        use_git(&proxy, &git_key, &dav_key);
        use_webdav(&proxy, &dav_key);
        let read_log = || fs::read_to_string(&log).expect("read the log");
        until("the service has got its own token", || {
            read_log().contains("credentials=Bearer own,")
        });
        for line in read_log().lines() {
            let (request, credentials) = line.split_once(" credentials=").expect("split the line");
            let credentials = credentials
                .replace("Bearer own", "")
                .replace(['-', ','], "");
            assert!(
                request.ends_with("user=ada@example.com") && credentials.is_empty(),
                "{}: {line}",
                proxy.name
            );
        }
    }
}

fn use_git(proxy: &RunningProxy, key: &str, other_key: &str) {
    let home = dir();
    let home = home.path();
    let url = format!("{}/git/notes.git", proxy.url);
    let with = |key| url.replace("//", &format!("//ada:{key}@"));
    done(home, &format!("git clone {} first", with(key)));
    let first = home.join("first");
    fs::write(first.join("note"), "hello").expect("write the file");
    done(&first, "git add note");
    done(
        &first,
        "git -c user.name=Ada -c user.email=ada@example.com commit -m note",
    );
    done(&first, "git push origin HEAD:main");
    done(home, &format!("git clone {} second", with(key)));
    assert_eq!(
        fs::read(home.join("second/note")).expect("read the file"),
        b"hello"
    );
    for refused in [with(other_key), url.clone()] {
        let output = run(home, &format!("git clone {refused} third"));
        assert!(!output.status.success(), "{}", proxy.name);
    }
}

fn use_webdav(proxy: &RunningProxy, key: &str) {
    let home = dir();
    let home = home.path();
    fs::write(home.join("photo"), "pixels").expect("write the file");
    let curl = |args: String| done(home, &format!("curl -s -o answer -w %{{http_code}} {args}"));
    let url = &proxy.url;
    let elsewhere = url.replace("127.0.0.1", "localhost");
    for (args, expected) in [
        (format!("-X MKCOL {url}/dav/may/"), "201"),
        (format!("-T photo {url}/dav/may/a.jpg"), "201"),
        (
            format!("-X MOVE -H Destination:{url}/dav/b.jpg {url}/dav/may/a.jpg"),
            "201",
        ),
        (
            format!("-X MOVE -H Destination:{url}/b.jpg {url}/dav/b.jpg"),
            "403",
        ),
        (format!("{elsewhere}/dav/b.jpg"), "403"),
        (format!("-X PROPFIND -H Depth:1 {url}/dav/"), "207"),
    ] {
        let status = curl(format!("--anyauth -u ada:{key} {args}"));
        assert_eq!(status, expected, "{}: {args}", proxy.name);
    }
    let answer = || fs::read_to_string(home.join("answer")).expect("read the answer");
    assert!(answer().contains("/dav/b.jpg"));
    for credentials in [
        format!("--oauth2-bearer {key}"),
        format!("-H Sojourn-Token:{key} --oauth2-bearer own"),
    ] {
        assert_eq!(
            curl(format!("{credentials} {url}/dav/b.jpg")),
            "200",
            "{}",
            proxy.name
        );
        assert_eq!(answer(), "pixels");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow and needs reverse proxies and Chromium (tests/all)"]
async fn guest_follows_a_link_to_the_service() {
    let chromium = Chromium::start().await;
    let (setup, node) = start_node();
    let service = HeaderEchoService::echo();
    for start_proxy in [RunningProxy::nginx, RunningProxy::caddy] {
        let proxy = start_proxy(&node, &service.address);
        let host = proxy.url.trim_start_matches("http://");
        setup.done(&["settings", "set", &format!("web.redirect_domains={host}")]);
        let album = format!("{}/2026", proxy.url);
        let flags = ["--uses", "1", "--also", "/favicon.ico"];
        let link = setup.done(&[&["pass", "add", "ada@example.com", &album], &flags[..]].concat());
        // the window moves between two hosts, so its paths begin with the host
        let guest = chromium.browser_at("http://", JavaScript::On).await;
        guest.open_url(link.trim()).await;
        guest.press(SUBMIT).await;
        guest.wait_for_path(&format!("{host}/2026")).await;
        let received = guest.text("body").await;
        assert!(
            received.starts_with("GET /2026 "),
            "{}: {received}",
            proxy.name
        );
        for secret in ["sjp_", "ticket", "ada@example.com"] {
            assert!(!received.contains(secret), "{}: {received}", proxy.name);
        }
        guest.open_url(link.trim()).await;
        guest.press("main .aside a").await;
        guest.wait_for_path(&format!("{host}/2026")).await;
        guest.open(&format!("{host}/2025")).await;
        assert!(guest.path().await.contains("/login?"), "{}", proxy.name);
        guest.close().await;
    }
}
