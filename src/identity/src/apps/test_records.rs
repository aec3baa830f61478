//! Test records: gives apps to an `Identity` that has no cluster-wide settings, whose tests edit its configuration.

use bytes::Bytes;
use sojourn_base::config::{Member, SettingValues};
use sojourn_base::error::Result;
use sojourn_base::random;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::state::{AppRecord, Key};

use super::{AppDetails, AppRegistration, Apps};
use crate::settings_store::to_record;

impl Apps {
    /// Stores only the record of an app, and returns its secret, which is empty for a public app.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn add_app(&self, new: AppRegistration) -> Result<(AppDetails, String)> {
        let oauth = new.oauth.as_ref();
        let is_public = oauth.is_some_and(|oauth| oauth.public || oauth.native);
        let mut entered = new.to_values().expect("describe the app");
        let mut secret = String::new();
        if !is_public {
            secret = random::token::<32>();
            let key = Member::AppSecret.of(&new.name);
            entered
                .enter(key, secret.as_str().into())
                .expect("enter the secret");
        }
        let mut values = SettingValues::default();
        values.apply(&entered);
        let app = values.read_app(&new.name).expect("read the app");
        let record = app.and_then(|app| to_record(&app, self.log.now()));
        let record = record.expect("make a record");
        self.swap_record(&new.name, None, Some(&record)).await?;
        Ok((self.describe_app(record), secret))
    }

    /// Removes a record that [`Apps::add_app`] has stored.
    ///
    /// # Errors
    /// `NotFound`; those of the log.
    pub async fn remove_app(&self, name: &str) -> Result<()> {
        let record = self.read_app(name)?;
        self.swap_record(name, Some(&record), None).await
    }

    async fn swap_record(
        &self,
        name: &str,
        before: Option<&AppRecord>,
        after: Option<&AppRecord>,
    ) -> Result<()> {
        let swap = CompareAndSet {
            key: Key::app(name),
            expected: before.map(|record| Bytes::from(record.encode())),
            value: after.map(|record| Bytes::from(record.encode())),
        };
        let outcome = self.log.submit(Op::CompareAndSet(swap)).await?;
        assert!(matches!(outcome, Outcome::Done), "{outcome:?}");
        Ok(())
    }
}
