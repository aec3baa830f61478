//! App: installs the libraries, and runs the processes of one app.

use std::fs;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process_group};

use crate::kit::cluster::wait_until;
use crate::kit::script::NODE_PATH_HOOK;

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/apps");
const LIBRARIES: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/app-libraries");
/// Each worker of Gunicorn or PHP serves one request at a time.
const WORKERS: usize = 4;

#[derive(Clone, Copy, PartialEq)]
pub enum Framework {
    Express,
    Django,
    Celery,
    Php,
}

impl Framework {
    /// How many visitors keep the app busy.
    pub fn visitors(self) -> usize {
        match self {
            Self::Express => 32,
            Self::Django | Self::Celery | Self::Php => 2 * WORKERS,
        }
    }

    /// How many processes serve requests, for this many workers or for a busy app.
    pub fn processes(self, workers: Option<usize>) -> usize {
        match self {
            Self::Express => 1,
            Self::Django | Self::Celery | Self::Php => workers.unwrap_or(WORKERS),
        }
    }

    fn commands(self, processes: usize) -> Vec<Command> {
        match self {
            Self::Express => vec![express()],
            Self::Django => vec![gunicorn("django_app", processes)],
            Self::Celery => vec![gunicorn("celery_app", processes), celery_worker()],
            Self::Php => vec![php(processes)],
        }
    }
}

/// Installs the libraries if necessary, and returns whether they are available.
pub fn install_libraries() -> bool {
    let status = Command::new(format!("{SOURCES}/install"))
        .arg(LIBRARIES)
        .status();
    status.is_ok_and(|status| status.success())
}

fn express() -> Command {
    let mut command = Command::new("node");
    command
        .args(["--import", NODE_PATH_HOOK])
        .arg(format!("{SOURCES}/express.mjs"))
        .env("NODE_PATH", format!("{LIBRARIES}/node_modules"))
        .env("NODE_ENV", "production");
    command
}

fn gunicorn(module: &str, processes: usize) -> Command {
    let mut command = python("gunicorn");
    command
        .arg("--bind=127.0.0.1:0")
        .arg(format!("--workers={processes}"))
        .args([
            "--preload",
            "--no-control-socket",
            "--graceful-timeout=2",
            module,
        ]);
    command
}

fn php(processes: usize) -> Command {
    let mut command = Command::new("php");
    command
        .args([
            "-q",
            "-S",
            "127.0.0.1:0",
            &format!("{SOURCES}/sessions.php"),
        ])
        .env("PHP_CLI_SERVER_WORKERS", processes.to_string());
    command
}

fn celery_worker() -> Command {
    let mut command = python("celery");
    command.args(["--quiet", "--app=celery_app", "worker"]);
    command
}

fn python(module: &str) -> Command {
    let mut command = Command::new(format!("{LIBRARIES}/python/bin/python"));
    // variables such as `CELERY_BROKER_URL` would override the settings of the app
    command.env_clear();
    command
        .args(["-B", "-m", module])
        .env("PYTHONPATH", SOURCES);
    command
}

/// A running app; stopped when dropped. Its log is printed if the bench fails.
pub struct App {
    processes: Vec<Child>,
    log: PathBuf,
}

impl App {
    /// Starts an app that uses this Redis URL, without waiting for it.
    pub fn spawn(framework: Framework, processes: usize, redis_url: &str, log: &Path) -> Self {
        let file = fs::File::create(log).expect("create the log file");
        let mut app = Self {
            processes: Vec::new(),
            log: log.to_owned(),
        };
        for mut command in framework.commands(processes) {
            command
                .env("REDIS_URL", redis_url)
                .stdin(Stdio::null())
                .stdout(Stdio::null())
                .process_group(0)
                .stderr(file.try_clone().expect("share the log file"));
            app.processes.push(command.spawn().expect("start the app"));
        }
        app
    }

    pub fn wait_for_address(&mut self) -> SocketAddr {
        wait_until("the app listens", || {
            for process in &mut self.processes {
                let exit_status = process.try_wait().expect("read the status of the app");
                assert!(exit_status.is_none(), "the app has ended: {exit_status:?}");
            }
            self.logged_address().is_some()
        });
        self.logged_address().expect("read the address")
    }

    /// Apps choose their own ports: they start so slowly that a free port may be taken meanwhile.
    fn logged_address(&self) -> Option<SocketAddr> {
        let log = fs::read_to_string(&self.log).ok()?;
        let mut starts = ["Listening at: http://", "Development Server (http://"].into_iter();
        let (_, rest) = starts.find_map(|start| log.split_once(start))?;
        let (address, _) = rest.split_once([' ', '\n', ')'])?;
        address.parse().ok()
    }
}

impl Drop for App {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprint!("{}", fs::read_to_string(&self.log).unwrap_or_default());
        }
        for process in &mut self.processes {
            if matches!(process.try_wait(), Ok(None)) {
                // the whole group, because PHP leaves its workers running
                let _ = kill_process_group(Pid::from_child(process), Signal::TERM);
            }
        }
        for process in &mut self.processes {
            let _ = process.wait();
        }
    }
}
