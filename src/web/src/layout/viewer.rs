//! Viewer: whom a page is for, and the answers that they get.
//!
//! Each handler of a page receives its viewer. The table of routes says who that is: `anyone` or the
//! `owner` of an account, after the methods of [`WebContext`] below. An error that these methods
//! return is the answer: `NotSignedIn` leads people to the sign-in page and back.

use std::ops::Deref;
use std::sync::Arc;

use hyper::StatusCode;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{Actor, Browser, Client, User, Visitor, is_privileged};
use sojourn_languages::Language;

use super::app_link::AppLink;
use super::{FormError, Page, Reader, RejectedForm, render_page};
use crate::server::response;
use crate::{HttpResponse, Request, WebContext, WebSettings};

/// Whoever opened a page or sent its form, signed in or not, and what they sent.
pub struct Viewer<'a> {
    pub request: &'a Request,
    pub visitor: Visitor,
    pub client: Client,
    pub settings: &'a WebSettings,
    /// The language of pages if the viewer names none that is offered.
    default_language: &'static Language,
    hides_tokens: bool,
}

/// A viewer who is signed in and holds the account cookie, which apps never get.
pub struct Owner<'a> {
    pub user: Arc<User>,
    viewer: Viewer<'a>,
}

impl Deref for Viewer<'_> {
    type Target = Visitor;

    fn deref(&self) -> &Visitor {
        &self.visitor
    }
}

impl<'a> Deref for Owner<'a> {
    type Target = Viewer<'a>;

    fn deref(&self) -> &Viewer<'a> {
        &self.viewer
    }
}

impl<'a> From<&'a Owner<'_>> for Actor<'a> {
    fn from(owner: &'a Owner<'_>) -> Self {
        Actor::Admin(&owner.visitor, None)
    }
}

impl WebContext {
    /// Whoever sent the request.
    ///
    /// # Errors
    /// Those of [`WebContext::identify_visitor`].
    pub async fn anyone<'a>(&'a self, request: &'a Request) -> Result<Viewer<'a>> {
        Ok(Viewer {
            request,
            visitor: self.identify_visitor(request).await?,
            client: Client {
                remember: request.remember_choice(),
                ..request.client(&self.settings)
            },
            hides_tokens: false,
            settings: &self.settings,
            default_language: self.settings.languages.default_language(),
        })
    }

    /// The owner of an account.
    ///
    /// # Errors
    /// `NotSignedIn`; those of [`WebContext::identify_visitor`].
    pub async fn owner<'a>(&'a self, request: &'a Request) -> Result<Owner<'a>> {
        self.find_owner(request).await?.ok_or(Error::NotSignedIn)
    }

    /// The owner of an account, or `None` if the request comes from anyone else.
    ///
    /// # Errors
    /// Those of [`WebContext::identify_visitor`].
    pub(crate) async fn find_owner<'a>(
        &'a self,
        request: &'a Request,
    ) -> Result<Option<Owner<'a>>> {
        let mut viewer = self.anyone(request).await?;
        viewer.hides_tokens = self.has_no_use_for_tokens(&viewer).await;
        let user = viewer.user.clone().filter(|_| viewer.has_account_cookie);
        Ok(user.map(|user| Owner { user, viewer }))
    }

    /// Whether this is an app's customer who has no token, and whom no rule offers keys or guest links.
    async fn has_no_use_for_tokens(&self, viewer: &Viewer<'_>) -> bool {
        let keys = &self.identity.keys;
        let has_role = viewer.user.as_deref().is_some_and(is_privileged);
        let is_customer =
            self.settings.has_own_app || AppLink::find(viewer.request, &self.settings).is_some();
        if !is_customer || has_role || keys.offers_keys() || keys.offers_guest_links() {
            return false;
        }
        let tokens = self.identity.tokens.list_own_tokens(viewer).await;
        tokens.is_ok_and(|tokens| tokens.is_empty())
    }
}

impl Viewer<'_> {
    /// As [`Visitor::for_adding_factor`].
    pub fn for_adding_factor(self) -> Self {
        Self {
            visitor: self.visitor.for_adding_factor(),
            ..self
        }
    }

    /// This viewer, for whom the language with this tag replaces the default one if it is offered.
    pub(crate) fn with_default_language(&self, tag: &str) -> Self {
        let language = self.settings.languages.find(tag);
        Self {
            request: self.request,
            visitor: self.visitor.clone(),
            client: self.client.clone(),
            hides_tokens: self.hides_tokens,
            settings: self.settings,
            default_language: language.unwrap_or(self.default_language),
        }
    }

    /// Whether the viewer is signed in and holds the account cookie.
    pub fn is_owner(&self) -> bool {
        self.has_account_cookie && self.user.is_some()
    }

    /// The browser of the viewer, for a session that may begin.
    pub fn browser(&self) -> Browser<'_> {
        Browser {
            visitor: &self.visitor,
            client: &self.client,
        }
    }

    /// Shows a page.
    ///
    /// # Errors
    /// Those of [`super::render_page`].
    pub fn show(&self, page: &impl Page) -> Result<HttpResponse> {
        self.show_as(StatusCode::OK, page)
    }

    /// Shows a page with another status.
    ///
    /// # Errors
    /// Those of [`super::render_page`].
    pub fn show_as(&self, status: StatusCode, page: &impl Page) -> Result<HttpResponse> {
        let html = self.render(page)?;
        Ok(response::html(status, html))
    }

    /// Answers a refused form: `load` makes the page again, with what was entered and this error.
    /// `fields` are those that can show one.
    ///
    /// # Errors
    /// Those of [`RejectedForm::from_error`], `load` and [`super::render_page`].
    pub async fn refuse<P: Page>(
        &self,
        error: Error,
        fields: &[&str],
        load: impl AsyncFnOnce(Option<FormError>) -> Result<P>,
    ) -> Result<HttpResponse> {
        self.refuse_with(RejectedForm::from_error(error, fields)?, load)
            .await
    }

    /// Like [`Viewer::refuse`], for errors that need words of their own.
    ///
    /// # Errors
    /// Those of `load` and [`super::render_page`].
    pub(crate) async fn refuse_with<P: Page>(
        &self,
        refusal: RejectedForm,
        load: impl AsyncFnOnce(Option<FormError>) -> Result<P>,
    ) -> Result<HttpResponse> {
        let page = load(Some(refusal.error.clone())).await?;
        Ok(refusal.to_response(self.render(&page)?))
    }

    fn render(&self, page: &impl Page) -> Result<String> {
        let user = self.user.as_deref();
        let mut reader = Reader::with_default(
            self.request,
            self.settings,
            &self.visitor,
            self.default_language,
        );
        reader.hides_tokens = self.hides_tokens;
        render_page(page, self.settings, user, reader)
    }
}
