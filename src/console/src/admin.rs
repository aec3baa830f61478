//! Admin: whom a page of the console is for, and the answers that they get.
//!
//! A route names the permission that it needs: `read_people`, `read_all`, `help` or `manage`. These
//! checks demand no re-authentication: the services do, when they check the permission again.

use std::ops::Deref;

use hyper::StatusCode;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{Actor, Permission, SignOuts};
use sojourn_web::layout::{FormError, RejectedForm};
use sojourn_web::server::response;
use sojourn_web::server::secret_page::SHOWN;
use sojourn_web::{HttpResponse, Owner, Page, Request, WebContext};

use crate::layout::ConsoleFrame;

/// The owner of an account that has the permission of a route: an admin, support or an auditor.
///
/// Its methods replace those of [`sojourn_web::Viewer`], which knows neither the frame nor the
/// templates of the console.
pub(crate) struct Admin<'a> {
    owner: Owner<'a>,
    frame: ConsoleFrame,
}

impl<'a> Deref for Admin<'a> {
    type Target = Owner<'a>;

    fn deref(&self) -> &Owner<'a> {
        &self.owner
    }
}

impl<'a> From<&'a Admin<'_>> for Actor<'a> {
    fn from(admin: &'a Admin<'_>) -> Self {
        Actor::Admin(&admin.visitor, None)
    }
}

/// The permissions that a route can name in [`sojourn_web::pages!`].
pub(crate) trait FindAdmin {
    async fn read_people<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>>;
    async fn read_all<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>>;
    async fn help<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>>;
    async fn manage<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>>;
}

impl FindAdmin for WebContext {
    async fn read_people<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>> {
        Admin::find(self, request, Permission::ReadPeople).await
    }

    async fn read_all<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>> {
        Admin::find(self, request, Permission::ReadAll).await
    }

    async fn help<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>> {
        Admin::find(self, request, Permission::Help).await
    }

    async fn manage<'a>(&'a self, request: &'a Request) -> Result<Admin<'a>> {
        Admin::find(self, request, Permission::Manage).await
    }
}

impl<'a> Admin<'a> {
    /// The sender of the request, who must have this permission.
    ///
    /// # Errors
    /// Those of [`WebContext::owner`]; `Forbidden` without the permission.
    async fn find(
        context: &'a WebContext,
        request: &'a Request,
        permission: Permission,
    ) -> Result<Self> {
        let owner = context.owner(request).await?;
        permission.check(&owner.user)?;
        let administration = &context.identity.administration;
        let waiting = administration.count_people(&owner).await?.waiting;
        let config = context.identity.config.snapshot();
        let mut frame = ConsoleFrame::new(&owner.user, waiting, config.activity.time_zone.clone());
        if follows_change(request) {
            frame.stale_nodes = context.identity.replica.find_stale_nodes().await;
            frame.sign_outs = list_sign_outs(context).await;
        }
        Ok(Self { owner, frame })
    }

    /// Shows a page.
    pub fn show(&self, page: &impl Page) -> Result<HttpResponse> {
        self.show_as(StatusCode::OK, page)
    }

    /// Shows a page as the answer to a change that may have taken access away.
    pub async fn show_after_change(
        &self,
        context: &WebContext,
        page: &impl Page,
    ) -> Result<HttpResponse> {
        let mut frame = self.frame.clone();
        frame.stale_nodes = context.identity.replica.find_stale_nodes().await;
        frame.sign_outs = list_sign_outs(context).await;
        Ok(response::html(StatusCode::OK, frame.render(page, self)?))
    }

    /// Shows a page with the pending sign-outs from one app, also if no change precedes it.
    pub async fn show_with_sign_outs(
        &self,
        context: &WebContext,
        app: &str,
        page: &impl Page,
    ) -> Result<HttpResponse> {
        let mut frame = self.frame.clone();
        if !follows_change(self.request) {
            frame.sign_outs = list_sign_outs(context).await;
            frame.sign_outs.retain(|sign_outs| sign_outs.app == app);
        }
        Ok(response::html(StatusCode::OK, frame.render(page, self)?))
    }

    /// Shows a page with another status.
    pub fn show_as(&self, status: StatusCode, page: &impl Page) -> Result<HttpResponse> {
        Ok(response::html(status, self.frame.render(page, self)?))
    }

    /// Answers a refused form, as [`sojourn_web::Viewer::refuse`] does.
    pub async fn refuse<P: Page>(
        &self,
        error: Error,
        fields: &[&str],
        load: impl AsyncFnOnce(Option<FormError>) -> Result<P>,
    ) -> Result<HttpResponse> {
        self.refuse_with(RejectedForm::from_error(error, fields)?, load)
            .await
    }

    /// Like [`Admin::refuse`], for errors that need words of their own.
    pub async fn refuse_with<P: Page>(
        &self,
        refusal: RejectedForm,
        load: impl AsyncFnOnce(Option<FormError>) -> Result<P>,
    ) -> Result<HttpResponse> {
        let page = load(Some(refusal.error.clone())).await?;
        Ok(refusal.to_response(self.frame.render(&page, self)?))
    }
}

/// An error must not hide that the change has succeeded. The job reports it too.
async fn list_sign_outs(context: &WebContext) -> Vec<SignOuts> {
    let pending = context.identity.lost_access.list_pending().await;
    pending.unwrap_or_default()
}

/// Whether a form has redirected here after its change, which the page then confirms.
fn follows_change(request: &Request) -> bool {
    let Ok(query) = request.parse_query() else {
        return false;
    };
    // these report that nothing was changed
    !matches!(query.raw("did"), "nothing" | "prove" | SHOWN | "") || !query.raw("done").is_empty()
}
