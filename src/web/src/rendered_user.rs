//! Rendered user: response bytes that are built once for each cached user, because services request
//! them constantly.
//!
//! The bytes also depend on the settings, so they are kept with the version of the settings that they
//! were rendered for. A request with another version renders them again.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use arc_swap::ArcSwapOption;
use bytes::Bytes;
use hyper::header::HeaderValue;
use sojourn_identity::User;

/// Identifies the settings for which bytes were rendered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SettingsVersion(u64);

impl SettingsVersion {
    /// A version that no other settings in this process have.
    pub fn unique() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self(NEXT.fetch_add(1, Ordering::Relaxed))
    }
}

/// Cached responses about one user. They live as long as the cached row, so every change of the
/// user drops them.
#[derive(Default)]
pub struct RenderedUser {
    profile: Cached<Bytes>,
    identity_headers: Cached<Arc<[HeaderValue]>>,
}

impl RenderedUser {
    fn of(user: &User) -> &Self {
        user.extension
            .get_or_default()
            .expect("downcast the extension of a user")
    }

    /// The body of `GET /profile`.
    ///
    /// # Errors
    /// Those of `render`, which then runs again at the next call.
    pub fn profile<E>(
        user: &User,
        version: SettingsVersion,
        render: impl FnOnce() -> Result<Bytes, E>,
    ) -> Result<Bytes, E> {
        Self::of(user).profile.get_or_render(version, render)
    }

    /// The values of the identity headers.
    pub fn identity_headers(
        user: &User,
        version: SettingsVersion,
        render: impl FnOnce() -> Arc<[HeaderValue]>,
    ) -> Arc<[HeaderValue]> {
        let cached = &Self::of(user).identity_headers;
        let Ok(values) = cached.get_or_render(version, || Ok::<_, !>(render()));
        values
    }
}

/// The bytes that were rendered last. Reading them takes no lock.
#[derive(Default)]
struct Cached<T>(ArcSwapOption<(SettingsVersion, T)>);

impl<T: Clone> Cached<T> {
    fn get_or_render<E>(
        &self,
        version: SettingsVersion,
        render: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        if let Some((rendered_for, bytes)) = self.0.load().as_deref()
            && *rendered_for == version
        {
            return Ok(bytes.clone());
        }
        let bytes = render()?;
        self.0.store(Some(Arc::new((version, bytes.clone()))));
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_rendered_once_per_version() {
        let user = User::for_tests();
        let read = |version, text: &'static str| {
            let render = || [HeaderValue::from_static(text)].into();
            RenderedUser::identity_headers(&user, version, render)[0].clone()
        };
        let (old, new) = (SettingsVersion::unique(), SettingsVersion::unique());
        assert_eq!(read(old, "old"), "old");
        assert_eq!(read(new, "new"), "new");
        assert_eq!(read(new, "rendered again"), "new");
        // a request that began before the change
        assert_eq!(read(old, "old"), "old");
    }
}
