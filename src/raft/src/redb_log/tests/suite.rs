//! openraft's test suite for log stores. It also needs a state machine, and gets the real one.

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use sojourn_store::state::State;

use super::*;
use crate::state_machine::StateMachine;

struct TestLogStoreBuilder;

impl StoreBuilder<TypeConfig, LogStore, StateMachine, TestLogDir> for TestLogStoreBuilder {
    async fn build(
        &self,
    ) -> Result<(TestLogDir, LogStore, StateMachine), StorageError<TypeConfig>> {
        let (dir, store) = new_log();
        let state = Arc::new(State::open(dir.path.parent().unwrap()).unwrap());
        let machine = StateMachine::open(state, &dir.path.with_file_name("snapshots")).unwrap();
        Ok((dir, store, machine))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn store_passes_openraft_suite() {
    Suite::test_all(TestLogStoreBuilder).await.unwrap();
}
