//! Redis: many concurrent clients on a cluster.

mod concurrency;
