//! Containers: runs the clusters of `compose.yaml` and `kubernetes.yaml` with the commands, the
//! order and the health checks of these files.
//!
//! No container engine is needed: each container is a process with its own network namespace and
//! the file system of the image (`container.sh`), in which there is no shell. The cluster must come
//! up again after a full stop, whatever the order.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;

use super::image::Image;
use super::{project, strings};
use crate::kit::process::Process;
use crate::kit::wait::until;
use crate::process::partitions::NamespaceNetwork;

const CONTAINER: &str = include_str!("container.sh");

/// Reads all documents of a YAML file.
fn read_yaml(path: &Path) -> Vec<Value> {
    let script = "puts JSON.generate(YAML.load_stream(File.read(ARGV[0])))";
    let output = Command::new("ruby")
        .args(["-ryaml", "-rjson", "-e", script])
        .arg(path)
        .output();
    let output = output.unwrap_or_else(|e| panic!("ruby: {e}\nhint: apt-get install ruby"));
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|e| panic!("{e}: {}", String::from_utf8_lossy(&output.stderr)))
}

/// How to start a container.
#[derive(Clone)]
struct Container {
    command: Vec<String>,
    environment: BTreeMap<String, String>,
    /// Paths outside and inside.
    mounts: Vec<(PathBuf, String)>,
    /// The number of its network namespace.
    namespace: usize,
}

/// What a container engine provides: images, volumes, and a network in which containers find each
/// other by name.
struct Engine {
    dir: TempDir,
    net: NamespaceNetwork,
    image: Image,
}

impl Engine {
    /// Containers with these names find each other.
    fn start(names: [&str; 3]) -> Self {
        let engine = Self {
            net: NamespaceNetwork::build(),
            dir: tempfile::tempdir().expect("create a directory"),
            image: Image::build(),
        };
        let hosts = names
            .iter()
            .enumerate()
            .map(|(at, name)| format!("{} {name}\n", engine.net.address(at)));
        fs::write(engine.dir.path().join("hosts"), hosts.collect::<String>())
            .expect("write the names");
        fs::create_dir(engine.dir.path().join("root")).expect("create a directory");
        engine
    }

    /// The directory of a volume, and whether it is new.
    fn volume(&self, name: &str) -> (PathBuf, bool) {
        let path = self.dir.path().join(format!("volume-{name}"));
        let is_new = !path.exists();
        if is_new {
            fs::create_dir(&path).expect("create the volume");
        }
        (path, is_new)
    }

    fn command(&self, container: &Container, command: &[String]) -> Command {
        let mut words = self.net.enter(container.namespace).into_iter();
        let mut process = Command::new(words.next().expect("get the program"));
        process
            .args(words)
            .args(["sh", "-c", CONTAINER, "container"])
            .arg(self.image.files())
            .arg(self.dir.path().join("root"))
            .arg(self.image.user())
            .arg(self.image.program());
        process.arg(format!(
            "{}:/etc/hosts",
            self.dir.path().join("hosts").display()
        ));
        for (from, to) in &container.mounts {
            process.arg(format!("{}:{to}", from.display()));
        }
        process.arg("--").args(command).stdin(Stdio::null());
        process.env_clear().envs(&container.environment);
        // `container.sh` itself needs the programs of this machine
        process
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("CONTAINER_PATH", &container.environment["PATH"]);
        process
    }

    fn spawn(&self, container: &Container) -> Process {
        let mut command = self.command(container, &container.command);
        Process::killed_on_drop(command.spawn().expect("start the container"))
    }

    /// Runs a command in a container, beside its own.
    fn execute(&self, container: &Container, command: &[String]) -> Output {
        self.command(container, command)
            .output()
            .expect("run the command")
    }
}

/// The services of `compose.yaml`.
struct Compose {
    engine: Engine,
    services: Value,
    running: BTreeMap<String, Process>,
}

impl Compose {
    const NODES: [&str; 3] = ["one", "two", "three"];

    fn container(&self, name: &str) -> Container {
        let service = &self.services[name];
        assert!(service["entrypoint"].is_null());
        let mut command = self.engine.image.entrypoint();
        command.extend(strings(&service["command"]));
        let mut environment = self.engine.image.environment();
        for (name, value) in service["environment"].as_object().into_iter().flatten() {
            let value = value.as_str().expect("read a variable");
            environment.insert(name.clone(), value.to_owned());
        }
        let mount = |volume: String| {
            let (name, path) = volume.split_once(':').expect("split the volume");
            (self.volume(name, path), path.to_owned())
        };
        Container {
            command,
            environment,
            mounts: strings(&service["volumes"])
                .into_iter()
                .map(mount)
                .collect(),
            namespace: Self::NODES
                .iter()
                .position(|node| *node == name)
                .unwrap_or(0),
        }
    }

    /// A new volume belongs to the owner of the folder that the image has there.
    fn volume(&self, name: &str, path: &str) -> PathBuf {
        let (volume, is_new) = self.engine.volume(name);
        let folder = self.engine.image.files().join(path.trim_start_matches('/'));
        if let (true, Ok(folder)) = (is_new, fs::metadata(folder)) {
            chown(&volume, Some(folder.uid()), Some(folder.gid())).expect("change the owner");
        }
        volume
    }

    fn is_healthy(&self, name: &str) -> bool {
        assert!(self.services[name]["healthcheck"].is_null());
        let check = self.engine.image.health_check();
        let done = self.engine.execute(&self.container(name), &check);
        done.status.success()
    }

    /// Starts a service after those that it depends on, like `docker compose up`.
    fn up(&mut self, name: &str) {
        if self.running.contains_key(name) {
            return;
        }
        let dependencies = self.services[name]["depends_on"]
            .as_object()
            .cloned()
            .unwrap_or_default();
        for (other, dependency) in dependencies {
            self.up(&other);
            assert_eq!(dependency["condition"], "service_healthy");
            until("a service is healthy", || self.is_healthy(&other));
        }
        let container = self.engine.spawn(&self.container(name));
        self.running.insert(name.to_owned(), container);
    }

    /// Stops everything at the same time.
    fn stop(&mut self, signal: Signal) {
        self.running
            .values_mut()
            .filter_map(|one| (!one.has_ended()).then_some(one))
            .for_each(|one| one.signal(signal));
        until("all services have ended", || {
            self.running.values_mut().all(Process::has_ended)
        });
        self.running.clear();
    }

    fn wait_until_healthy(&self) {
        until("all nodes are healthy", || {
            Self::NODES.iter().all(|name| self.is_healthy(name))
        });
    }

    /// Runs a command like `docker compose exec three sojourn`.
    fn sojourn(&self, words: &str) -> String {
        let command: Vec<String> = ["sojourn"]
            .into_iter()
            .chain(words.split(' '))
            .map(str::to_owned)
            .collect();
        let output = self.engine.execute(&self.container("three"), &command);
        assert!(
            output.status.success(),
            "{words}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8(output.stdout).expect("read the output as UTF-8")
    }
}

#[test]
#[ignore = "needs root for containers (tests/all)"]
fn compose_cluster_starts_again_in_any_order() {
    let engine = Engine::start(Compose::NODES);
    let file = read_yaml(&project("cluster/compose.yaml")).remove(0);
    let mut compose = Compose {
        engine,
        services: file["services"].clone(),
        running: BTreeMap::new(),
    };
    // the others wait for the founder and its token
    for name in ["three", "two", "one", "token"] {
        compose.up(name);
    }
    compose.wait_until_healthy();
    let mut token = compose.running.remove("token").expect("find the service");
    assert!(token.wait().expect("read the status").success());
    compose.sojourn("user add ada@example.com");
    // `docker compose down` and `up`
    compose.stop(Signal::TERM);
    Compose::NODES.iter().for_each(|name| compose.up(name));
    compose.wait_until_healthy();
    // the machine fails, and the engine starts the containers in any order, without their
    // dependencies
    compose.stop(Signal::KILL);
    for name in Compose::NODES.iter().rev() {
        assert_eq!(compose.services[name]["restart"], "unless-stopped");
        let container = compose.engine.spawn(&compose.container(name));
        compose.running.insert((*name).to_owned(), container);
    }
    compose.wait_until_healthy();
    assert!(compose.sojourn("user list").contains("ada@example.com"));
}

/// The stateful set of `kubernetes.yaml`.
struct StatefulSet {
    engine: Engine,
    pod: Value,
}

impl StatefulSet {
    const PODS: [&str; 3] = ["sojourn-0", "sojourn-1", "sojourn-2"];

    fn container(&self, at: usize) -> Container {
        let container = &self.pod["containers"][0];
        assert!(container["command"].is_null());
        let mut command = self.engine.image.entrypoint();
        command.extend(strings(&container["args"]));
        let mut environment = self.engine.image.environment();
        for variable in container["env"].as_array().expect("read the environment") {
            // the only field is the name of the pod
            let value = variable["value"]
                .as_str()
                .unwrap_or(Self::PODS[at])
                .replace("$(POD)", Self::PODS[at]);
            let name = variable["name"].as_str().expect("read the variable");
            environment.insert(name.to_owned(), value);
        }
        let mounts = container["volumeMounts"]
            .as_array()
            .expect("read the volumes");
        let mount = |mount: &Value| {
            let name = match mount["name"].as_str().expect("read the volume") {
                "data" => Self::PODS[at],
                shared => shared,
            };
            let path = mount["mountPath"].as_str().expect("read the path");
            (self.volume(name), path.to_owned())
        };
        Container {
            command,
            environment,
            mounts: mounts.iter().map(mount).collect(),
            namespace: at,
        }
    }

    /// A new volume belongs to root, and the group of the pod may write to it.
    fn volume(&self, name: &str) -> PathBuf {
        let (volume, is_new) = self.engine.volume(name);
        if is_new {
            let group = &self.pod["securityContext"]["fsGroup"];
            let group = group.as_u64().and_then(|group| u32::try_from(group).ok());
            assert!(group.is_some());
            chown(&volume, None, group).expect("change the group");
            fs::set_permissions(&volume, fs::Permissions::from_mode(0o2775)).expect("set the mode");
        }
        volume
    }

    fn start(&self, at: usize) -> Process {
        self.engine.spawn(&self.container(at))
    }

    /// Asks like the kubelet, from outside of the pod.
    async fn probe(&self, at: usize, name: &str) -> bool {
        let probe = &self.pod["containers"][0][name]["httpGet"];
        assert_eq!(probe["port"], "http");
        let path = probe["path"].as_str().expect("read the path");
        let url = format!("http://{}:3000{path}", self.engine.net.address(at));
        reqwest::get(url)
            .await
            .is_ok_and(|response| response.status().is_success())
    }

    async fn wait_for(&self, at: usize, probe: &str) {
        let deadline = std::time::Instant::now() + crate::harness::program::PATIENCE;
        while !self.probe(at, probe).await {
            assert!(
                std::time::Instant::now() < deadline,
                "{} of pod {at} never succeeds",
                probe
            );
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root for containers (tests/all)"]
async fn kubernetes_pods_start_again_in_any_order() {
    let names = [
        "sojourn-0.sojourn-nodes",
        "sojourn-1.sojourn-nodes",
        "sojourn-2.sojourn-nodes",
    ];
    let engine = Engine::start(names);
    let objects = read_yaml(&project("cluster/kubernetes.yaml"));
    let set = objects
        .iter()
        .find(|object| object["kind"] == "StatefulSet")
        .expect("find the stateful set");
    let set = StatefulSet {
        engine,
        pod: set["spec"]["template"]["spec"].clone(),
    };
    // all pods start at the same time; the first one founds the cluster
    let mut pods: Vec<Process> = (0..3).map(|at| set.start(at)).collect();
    set.wait_for(0, "readinessProbe").await;
    assert!(
        !set.probe(1, "startupProbe").await,
        "a pod started without a token"
    );
    let token = ["sojourn", "cluster", "token", "--uses", "2"].map(str::to_owned);
    let token = set.engine.execute(&set.container(0), &token).stdout;
    let secret = set.volume("join").join("token");
    // the kubelet, too, replaces the file in one step
    let new = secret.with_extension("new");
    fs::write(&new, token).expect("write the token");
    fs::set_permissions(&new, fs::Permissions::from_mode(0o440)).expect("set the mode");
    fs::rename(&new, &secret).expect("replace the token");
    for at in 0..3 {
        set.wait_for(at, "readinessProbe").await;
    }
    pods.iter().for_each(|pod| pod.signal(Signal::TERM));
    until("all pods have ended", || {
        pods.iter_mut().all(Process::has_ended)
    });
    // the others are late: the first one waits for them, and must not be restarted meanwhile
    let waiting = set.start(2);
    set.wait_for(2, "startupProbe").await;
    set.wait_for(2, "livenessProbe").await;
    assert!(
        !set.probe(2, "readinessProbe").await,
        "one of three nodes is ready"
    );
    pods = vec![waiting, set.start(1), set.start(0)];
    for at in 0..3 {
        set.wait_for(at, "readinessProbe").await;
    }
    drop(pods);
}
