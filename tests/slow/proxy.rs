//! The built-in reverse proxy on three nodes and under load.

mod fleet_guide;
