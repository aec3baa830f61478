"""Revokes the sessions of apps with ten frameworks and three OIDC libraries, through three nodes."""
