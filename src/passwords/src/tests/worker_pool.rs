//! Tests of the worker pool: whose turn it is, whom a full queue refuses, and the memory of a
//! thread.

use std::sync::mpsc;
use std::time::Duration;

use sojourn_base::error::Error;

use super::super::{FairnessKeys, WorkerPool};

const LONG: Duration = Duration::from_secs(3_600);
const ONE: FairnessKeys = FairnessKeys {
    keys: [1, 1],
    is_known: false,
};

fn unknown_user(hashes: [u64; 2]) -> FairnessKeys {
    FairnessKeys {
        keys: hashes,
        is_known: false,
    }
}

/// Counts the tasks that used the same memory.
#[derive(Default)]
struct Count(u32);

impl Count {
    fn up(&mut self) -> u32 {
        self.0 += 1;
        self.0
    }
}

#[tokio::test]
async fn thread_keeps_its_memory_between_tasks() {
    let pool = WorkerPool::<Count>::new(1, 8, LONG).expect("start the threads");
    assert_eq!(pool.run(ONE, Count::up).await.expect("run the task"), 1);
    assert_eq!(pool.run(ONE, Count::up).await.expect("run the task"), 2);
}

#[tokio::test]
async fn idle_thread_drops_its_memory() {
    let pool = WorkerPool::<Count>::new(1, 8, Duration::from_millis(1)).expect("start the threads");
    assert_eq!(pool.run(ONE, Count::up).await.expect("run the task"), 1);
    loop {
        tokio::time::sleep(Duration::from_millis(20)).await;
        // on a busy machine the thread may notice late that it is idle
        if pool.run(ONE, Count::up).await.expect("run the task") == 1 {
            return;
        }
    }
}

#[tokio::test]
async fn thread_survives_a_panicking_task() {
    let pool = WorkerPool::<Count>::new(1, 8, LONG).expect("start the threads");
    pool.run(ONE, Count::up).await.expect("run the task");
    let error = pool
        .run(ONE, |_: &mut Count| panic!("on purpose"))
        .await
        .map(|()| 0)
        .expect_err("panicked");
    assert!(matches!(error, Error::Internal(_)), "{error:?}");
    assert_eq!(
        pool.run(ONE, Count::up).await.expect("run the next task"),
        1
    );
}

#[tokio::test]
async fn full_queue_refuses_and_abandoned_tasks_are_skipped() {
    let pool = WorkerPool::<Count>::new(1, 2, LONG).expect("start the threads");
    let (started, has_started) = mpsc::channel();
    let (go, may_go) = mpsc::channel::<()>();
    let mut busy = Box::pin(pool.run(ONE, move |_: &mut Count| {
        started.send(()).expect("report the start");
        may_go.recv().expect("wait for the test");
    }));
    assert!(polled(&mut busy).is_none());
    has_started.recv().expect("wait for the thread");
    let mut kept = Box::pin(pool.run(ONE, Count::up));
    let mut abandoned = Box::pin(pool.run(ONE, Count::up));
    assert!(pool.check_capacity(ONE).is_ok());
    assert!(polled(&mut kept).is_none() && polled(&mut abandoned).is_none());
    assert!(pool.check_capacity(ONE).is_err());
    let refused = pool
        .run(ONE, Count::up)
        .await
        .expect_err("two wait already");
    assert!(
        matches!(&refused, Error::Unavailable(why) if why == "the password queue is full"),
        "{refused:?}"
    );
    drop(abandoned);
    go.send(()).expect("release the thread");
    busy.await.expect("run the task");
    assert_eq!(kept.await.expect("run the task"), 1);
    assert_eq!(
        pool.run(ONE, Count::up).await.expect("run the task"),
        2,
        "the abandoned task never ran"
    );
}

#[tokio::test]
async fn full_queue_refuses_its_heaviest_user() {
    let pool = WorkerPool::<Vec<&'static str>>::new(1, 3, LONG).expect("start the threads");
    let (go, may_go) = mpsc::channel::<()>();
    let (started, has_started) = mpsc::channel();
    let mut busy = Box::pin(
        pool.run(unknown_user([0, 0]), move |_: &mut Vec<&'static str>| {
            started.send(()).expect("report the start");
            may_go.recv().expect("wait for the test");
        }),
    );
    assert!(polled(&mut busy).is_none());
    has_started.recv().expect("wait for the thread");
    let note = |name| {
        move |order: &mut Vec<&'static str>| {
            order.push(name);
            order.clone()
        }
    };
    // one account from two networks
    let mut first = Box::pin(pool.run(unknown_user([1, 7]), note("first of the flood")));
    let mut second = Box::pin(pool.run(unknown_user([1, 8]), note("second of the flood")));
    let mut third = Box::pin(pool.run(unknown_user([1, 8]), note("third of the flood")));
    assert!(
        polled(&mut first).is_none()
            && polled(&mut second).is_none()
            && polled(&mut third).is_none()
    );
    assert!(
        pool.check_capacity(unknown_user([1, 9])).is_err(),
        "the flooding requester gets no more"
    );
    assert!(
        pool.check_capacity(unknown_user([2, 9])).is_ok(),
        "others are accepted"
    );
    let mut other = Box::pin(pool.run(unknown_user([2, 9]), note("other")));
    assert!(polled(&mut other).is_none());
    assert!(
        matches!(polled(&mut third), Some(Err(Error::Unavailable(_)))),
        "the flood's last task was displaced"
    );
    let known = FairnessKeys {
        keys: [3, 10],
        is_known: true,
    };
    let mut owner = Box::pin(pool.run(known, note("owner")));
    assert!(
        polled(&mut owner).is_none() && pool.check_capacity(known).is_err(),
        "only one task of a known user goes first"
    );
    assert!(matches!(
        polled(&mut second),
        Some(Err(Error::Unavailable(_)))
    ));
    go.send(()).expect("release the thread");
    let order = other.await.expect("run the task");
    assert_eq!(order, ["owner", "first of the flood", "other"]);
}

fn polled<F: Future + Unpin>(future: &mut F) -> Option<F::Output> {
    let mut context = std::task::Context::from_waker(std::task::Waker::noop());
    match std::pin::Pin::new(future).poll(&mut context) {
        std::task::Poll::Ready(out) => Some(out),
        std::task::Poll::Pending => None,
    }
}
