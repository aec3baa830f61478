//! Disks: the core and its sites are put back to snapshots, cloned, and restored from backups.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use redis::Commands as _;
use rustix::process::Signal;
use serde_json::Value;

use crate::fixtures::processes::{free_address, place};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::{NodeProcess, NodeSetup, copy, is_stopped};
use crate::kit::cluster::join_token;
use crate::kit::node::ready;
use crate::kit::wait::until;

/// A node on a virtual machine.
struct Machine {
    setup: NodeSetup,
    process: Option<NodeProcess>,
}

impl Machine {
    fn new(name: &str, has_port: bool) -> Self {
        let port = if has_port {
            free_address()
        } else {
            String::new()
        };
        let setup = place()
            .with("SOJOURN_CLUSTER_NAME", name)
            .with("SOJOURN_CLUSTER_LISTEN", &port)
            .with("SOJOURN_REDIS_LISTEN", &free_address());
        Self {
            setup,
            process: None,
        }
    }

    fn stop(&mut self) {
        if let Some(process) = self.process.take() {
            process.kill();
        }
    }

    fn shut_down(&mut self) {
        let process = self.process.take().expect("find the process");
        assert_eq!(process.stop(), Some(0));
    }

    fn start(&mut self) {
        self.process = Some(self.setup.start());
    }

    fn erase(&mut self) {
        self.stop();
        // a new machine has no data
        let _ = fs::remove_dir_all(self.setup.data());
    }

    fn join(&mut self, core: &Self) {
        self.erase();
        let token = join_token(&core.setup);
        let starting = self
            .setup
            .spawn_with(&["serve", "--join", &token, "--learner"]);
        self.process = Some(ready(starting));
        let name = self.setup.setting("SOJOURN_CLUSTER_NAME");
        until("the core knows the site's name", || {
            core.setup.run(&["cluster", "status"]).out.contains(name)
        });
    }

    /// A machine that has not started, with a copy of this one's disk.
    fn snapshot(&self) -> Self {
        let image = Self::new("copy", true);
        let process = self.process.as_ref().expect("find the process");
        process.signal(Signal::STOP);
        until("all threads have stopped", || is_stopped(process.id()));
        self.setup.copy_to(&image.setup);
        process.signal(Signal::CONT);
        image
    }

    fn put_back(&mut self, image: &Self) {
        self.erase();
        copy(&image.setup.data(), &self.setup.data());
        self.start();
    }

    fn connect(&self) -> redis::RedisResult<redis::Connection> {
        let address = self.setup.setting("SOJOURN_REDIS_LISTEN");
        redis::Client::open(format!("redis://{address}"))?.get_connection()
    }

    /// `None` while it serves nothing.
    fn read(&self) -> Option<BTreeSet<String>> {
        self.connect().ok()?.keys("order:*").ok()
    }

    /// A site with a cluster port can join before that, over connections that the core has opened.
    fn has_connected(&self) -> bool {
        let log = self.process.as_ref().expect("find the process").log();
        let last_run = log.rsplit("starting again").next().unwrap_or_default();
        last_run.contains("this learner has connected to a voter")
    }

    /// Without the crashes, which this test causes itself.
    fn problems(&self) -> String {
        let report = self.setup.run(&["status", "--json"]).out;
        let mut problems =
            serde_json::from_str::<Value>(&report).unwrap_or_default()["problems"].take();
        if let Some(list) = problems.as_array_mut() {
            list.retain(|problem| problem["kind"] != "node_crashes");
        }
        problems.to_string()
    }

    fn folders_set_aside(&self) -> Vec<PathBuf> {
        let items = fs::read_dir(self.setup.data()).expect("list the data");
        let paths = items.flatten().map(|item| item.path());
        paths
            .filter(|path| path.to_string_lossy().contains("lost-writes-"))
            .collect()
    }
}

#[derive(Debug, Clone, Copy)]
enum Accident {
    OlderCore,
    /// The core purges its log before the site returns.
    OlderCoreWhileSiteIsOff,
    OlderSite,
    SiteFromBeforeRotation,
    ClonedSite,
    ClonedCore,
    Restore,
}

struct Chain {
    core: Machine,
    /// Only the second has a cluster port.
    sites: [Machine; 2],
    rng: SeededRng,
}

impl Chain {
    fn start() -> Self {
        let mut core = Machine::new("core", true);
        core.start();
        core.setup
            .done(&["settings", "set", "cluster.edge_stale_reads=24h"]);
        let mut sites = [Machine::new("shop", false), Machine::new("depot", true)];
        sites.iter_mut().for_each(|site| site.join(&core));
        let (rng, _) = SeededRng::seeded();
        Self { core, sites, rng }
    }

    fn write(&mut self, count: u64) {
        let mut redis = self.core.connect().expect("connect to the core");
        for _ in 0..count {
            let key = format!("order:{}", self.rng.below(u64::MAX));
            redis.set::<_, _, ()>(key, "").expect("write a key");
        }
    }

    /// Reads at the Redis port are never stale, so a site's first answer must be right.
    fn write_and_compare(&mut self) {
        let count = 1 + self.rng.below(40);
        self.write(count);
        let expected = self.core.read().expect("read at the core");
        for site in &self.sites {
            until("the site serves", || {
                site.read()
                    .inspect(|keys| assert_eq!(*keys, expected))
                    .is_some()
            });
        }
    }

    fn suffer(&mut self, accident: Accident) {
        println!("{accident:?}");
        let site = self.rng.below(2) as usize;
        match accident {
            Accident::OlderCore => {
                let restarts = self.rng.below(3);
                self.put_core_back(restarts, None);
            }
            Accident::OlderCoreWhileSiteIsOff => {
                self.put_core_back(0, Some(site));
                self.put_core_back(1, Some(site));
            }
            Accident::OlderSite => {
                let image = self.sites[site].snapshot();
                self.write_and_compare();
                self.sites[site].put_back(&image);
            }
            Accident::SiteFromBeforeRotation => self.put_site_back_after_rotation(site),
            Accident::ClonedSite => self.clone_site(site),
            Accident::ClonedCore => self.clone_core(),
            Accident::Restore => self.restore(),
        }
        self.write_and_compare();
        let mut last_problems = String::new();
        until("all is well", || {
            let problems = self.core.problems();
            if problems != last_problems {
                println!("{problems}");
            }
            last_problems = problems;
            last_problems == "[]"
        });
    }

    fn put_core_back(&mut self, restarts: u64, absent: Option<usize>) {
        let image = self.core.snapshot();
        // after one restart, the lost term has the same number as the new one
        for _ in 0..restarts {
            self.core.stop();
            self.core.start();
        }
        self.write(10);
        self.write_and_compare();
        if let Some(site) = absent {
            // after a crash, it may not know that its last entries were committed
            self.sites[site].shut_down();
        }
        self.core.put_back(&image);
        if let Some(site) = absent {
            self.write(1_200);
            self.back_up();
            self.sites[site].start();
        }
        self.write_and_compare();
        for site in &self.sites {
            let [folder] = &site.folders_set_aside()[..] else {
                panic!("the site has not kept its data exactly once");
            };
            until("the core reports the lost writes", || {
                let problems = self.core.problems();
                problems.contains("writes_lost") && problems.contains(&*folder.to_string_lossy())
            });
            assert!(folder.join("log.redb").exists());
            fs::remove_dir_all(folder).expect("follow the hint");
        }
    }

    fn put_site_back_after_rotation(&mut self, site: usize) {
        let site = &mut self.sites[site];
        let image = site.snapshot();
        self.core.setup.done(&["cluster", "rotate-secret"]);
        site.put_back(&image);
        until("the site stops its stale reads, and says why", || {
            let problems = site.problems();
            problems.contains("another cluster secret")
                && problems.contains("only public pages open")
        });
        let name = site.setup.setting("SOJOURN_CLUSTER_NAME");
        assert!(self.core.problems().contains(name));
        self.core.setup.done(&["cluster", "remove", name]);
        site.join(&self.core);
    }

    fn clone_core(&mut self) {
        let mut clone = self.core.snapshot();
        self.write_and_compare();
        // otherwise the clone finds the original, and exits
        let original = self.core.process.as_ref().expect("find the process");
        original.signal(Signal::STOP);
        clone.start();
        original.signal(Signal::CONT);
        assert!(clone.problems().contains("no answer from shop"));
        self.write_and_compare();
        // the clone keeps dialing, so it often reaches a starting site before the original does
        for _ in 0..3 {
            for site in &mut self.sites {
                site.stop();
                site.start();
            }
            self.write_and_compare();
        }
        for site in &self.sites {
            assert_eq!(site.folders_set_aside(), Vec::<PathBuf>::new());
        }
    }

    fn clone_site(&mut self, site: usize) {
        // only this connection tells the original from its clone
        until("the site has connected", || {
            self.sites[site].has_connected()
        });
        let clone = self.sites[site].snapshot();
        let setup = clone.setup.with("SOJOURN_CLUSTER_LISTEN", "");
        if let Ok(mut process) = setup.spawn().ready() {
            assert!(!process.wait().success());
        }
        assert!(setup.refused().log.contains("this node is a clone"));
        let name = self.sites[site].setup.setting("SOJOURN_CLUSTER_NAME");
        let members = self.core.setup.run(&["cluster", "status"]).out;
        assert!(members.contains(name), "{members}");
    }

    fn back_up(&mut self) -> String {
        let name = format!("backup-{}", self.rng.below(u64::MAX));
        let file = self.core.setup.file(&name).display().to_string();
        self.core.setup.done(&["backup", &file]);
        file
    }

    fn restore(&mut self) {
        let backup = self.back_up();
        self.write_and_compare();
        self.core.erase();
        let report = self.core.setup.done(&["restore", &backup]);
        for words in ["shop", "depot", "cluster.edge_stale_reads = \"24h\""] {
            assert!(report.contains(words), "{report}");
        }
        self.core.start();
        for site in &mut self.sites {
            until("the site names the cause", || {
                site.problems().contains("another cluster")
            });
            assert_eq!(site.read(), None);
            site.join(&self.core);
        }
    }
}

#[test]
#[ignore = "is slow (tests/all)"]
fn sites_serve_only_the_leaders_history() {
    let mut chain = Chain::start();
    let mut accidents = vec![
        Accident::OlderCore,
        Accident::OlderCoreWhileSiteIsOff,
        Accident::OlderSite,
        Accident::SiteFromBeforeRotation,
        Accident::ClonedSite,
        Accident::ClonedCore,
        Accident::Restore,
    ];
    while !accidents.is_empty() {
        let next = chain.rng.below(accidents.len() as u64);
        chain.suffer(accidents.swap_remove(next as usize));
    }
}
