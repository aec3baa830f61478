//! Tasks that a node cannot work without, such as its listeners.
//!
//! Their owner learns when one ends, and stops the node, so that it does not look ready while a part of
//! it is gone. Periodic work that can simply be repeated is a job of `sojourn_store::jobs` instead.

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// Owns some tasks, and aborts them when it is dropped.
#[derive(Default)]
pub struct Tasks {
    running: Mutex<JoinSet<()>>,
    /// The name of the first essential task that has ended.
    ended: watch::Sender<Option<&'static str>>,
}

impl Tasks {
    /// Starts a task that must run until its owner stops. `name` completes "the task for …".
    pub fn spawn_essential(
        &self,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        let notice = EndNotice {
            name,
            ended: self.ended.clone(),
        };
        self.spawn(async move {
            let _notice = notice;
            task.await;
        });
    }

    /// Starts a task that may end at any time.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.running.lock().spawn(task);
    }

    /// Waits until an essential task has returned or panicked, and returns its name. Cancel-safe.
    pub async fn wait_for_end(&self) -> &'static str {
        let mut ended = self.ended.subscribe();
        let name = ended.wait_for(Option::is_some).await;
        name.ok().and_then(|name| *name).unwrap_or_default()
    }

    /// Waits until all tasks have ended. Cancel-safe, and for one caller at a time.
    pub async fn join_all(&self) {
        let join_next = || std::future::poll_fn(|cx| self.running.lock().poll_join_next(cx));
        while join_next().await.is_some() {}
    }

    pub fn abort_all(&self) {
        self.running.lock().abort_all();
    }
}

/// Reports the end of a task when it is dropped, which a panic does too.
struct EndNotice {
    name: &'static str,
    ended: watch::Sender<Option<&'static str>>,
}

impl Drop for EndNotice {
    fn drop(&mut self) {
        self.ended
            .send_modify(|first| *first = first.or(Some(self.name)));
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn first_essential_task_that_ends_is_named() {
        let tasks = Tasks::default();
        tasks.spawn(async {});
        tasks.join_all().await;
        assert_eq!(tasks.wait_for_end().now_or_never(), None);

        tasks.spawn_essential("panics", async { panic!("on purpose") });
        assert_eq!(tasks.wait_for_end().await, "panics");
        tasks.spawn_essential("returns", async {});
        tasks.join_all().await;
        assert_eq!(tasks.wait_for_end().await, "panics");
    }
}
