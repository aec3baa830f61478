//! Cached document: what a provider publishes about itself, fetched when it is needed, and again
//! when it is old.
//!
//! Anonymous requests need these documents. So however many arrive, there is one request to the
//! provider at a time, and none for a while after a failure. An old document is better than none.

use std::sync::Arc;
use std::time::Duration;

use sojourn_base::limits;
use tokio::sync::Mutex;
use tokio::time::Instant;

pub(super) struct CachedDocument<T>(Arc<Mutex<Cache<T>>>);

struct Cache<T> {
    document: Option<(Arc<T>, Instant)>,
    /// Why the last request failed, and when.
    failure: Option<(String, Instant)>,
}

impl<T> Default for CachedDocument<T> {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(Cache {
            document: None,
            failure: None,
        })))
    }
}

impl<T: Send + Sync + 'static> CachedDocument<T> {
    /// The document. If it is older than `age_max`, `fetch` replaces it.
    ///
    /// # Errors
    /// Why there is none.
    pub async fn get<F>(
        &self,
        age_max: Duration,
        fetch: impl FnOnce() -> F,
    ) -> Result<Arc<T>, String>
    where
        F: Future<Output = Result<T, String>> + Send + 'static,
    {
        let mut cache = self.0.clone().lock_owned().await;
        if let Some(known) = cache.find(age_max) {
            return known;
        }
        // a task of its own, because clients could disconnect and so cause one request after
        // another
        let fetching = fetch();
        let stored = tokio::spawn(async move {
            let fetched = fetching.await;
            cache.store(fetched)
        });
        stored.await.unwrap_or_else(|e| Err(e.to_string()))
    }
}

impl<T> Cache<T> {
    /// What to return without a request; `None` if one is due.
    fn find(&self, age_max: Duration) -> Option<Result<Arc<T>, String>> {
        let document = self.document.as_ref();
        if let Some((document, _)) =
            document.filter(|(_, fetched_at)| fetched_at.elapsed() < age_max)
        {
            return Some(Ok(document.clone()));
        }
        let (why, _) = self
            .failure
            .as_ref()
            .filter(|(_, at)| at.elapsed() < limits::openid::PROVIDER_RETRY_PAUSE)?;
        Some(
            document
                .map(|(document, _)| document.clone())
                .ok_or_else(|| why.clone()),
        )
    }

    fn store(&mut self, fetched: Result<T, String>) -> Result<Arc<T>, String> {
        let now = Instant::now();
        match fetched {
            Ok(document) => {
                let document = Arc::new(document);
                (self.document, self.failure) = (Some((document.clone(), now)), None);
                Ok(document)
            }
            Err(why) => {
                tracing::warn!(why, "could not fetch what a provider publishes");
                self.failure = Some((why.clone(), now));
                self.document
                    .as_ref()
                    .map(|(document, _)| document.clone())
                    .ok_or(why)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    /// A provider that counts requests, and fails from the second one on.
    async fn get(cache: &CachedDocument<usize>, count: &Arc<AtomicUsize>) -> Result<usize, String> {
        let count = count.clone();
        let fetch = async move {
            tokio::time::sleep(Duration::from_secs(1)).await;
            match count.fetch_add(1, Ordering::SeqCst) {
                0 => Ok(7),
                _ => Err("down".to_owned()),
            }
        };
        cache.get(MINUTE, || fetch).await.map(|document| *document)
    }

    #[tokio::test(start_paused = true)]
    async fn many_clients_cause_one_request() {
        let cache = CachedDocument::default();
        let count = Arc::default();
        // the first client disconnects
        assert!(
            tokio::time::timeout(Duration::from_millis(1), get(&cache, &count))
                .await
                .is_err()
        );
        let answers = futures_util::future::join_all((0..100).map(|_| get(&cache, &count))).await;
        assert!(answers.iter().all(|answer| *answer == Ok(7)));
        assert_eq!(count.load(Ordering::SeqCst), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn failures_pause_requests_and_keep_the_document() {
        let cache = CachedDocument::default();
        let count = Arc::default();
        assert_eq!(get(&cache, &count).await, Ok(7));
        tokio::time::advance(2 * MINUTE).await;
        for _ in 0..100 {
            assert_eq!(get(&cache, &count).await, Ok(7));
        }
        assert_eq!(count.load(Ordering::SeqCst), 2);
        let empty = CachedDocument::default();
        for _ in 0..100 {
            assert_eq!(get(&empty, &count).await, Err("down".to_owned()));
        }
        assert_eq!(count.load(Ordering::SeqCst), 3);
        tokio::time::advance(limits::openid::PROVIDER_RETRY_PAUSE).await;
        assert!(get(&empty, &count).await.is_err());
        assert_eq!(count.load(Ordering::SeqCst), 4);
    }
}
