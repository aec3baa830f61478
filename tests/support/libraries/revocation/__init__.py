"""Revokes sessions in apps with other settings than their defaults, and in apps that sign users in with OIDC."""
