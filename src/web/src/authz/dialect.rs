//! Dialect: the kinds of proxies that forward auth answers.

/// How a proxy calls, and which responses it understands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProxyDialect {
    /// nginx: 200, 401 with the sign-in page in `Location`, 403.
    AuthRequest,
    /// Caddy and Traefik: 200, 302 for browsers, 401 for programs, 403.
    ForwardAuth,
    /// Authelia before 4.38: as `ForwardAuth` when `?rd=` names a sign-in page, else 401 for all.
    Verify,
    /// oauth2-proxy: 202, 401, 403.
    OAuth2,
}
