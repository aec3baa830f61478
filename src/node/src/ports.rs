//! Ports: the servers of a ready node. If the task of one ends, the node stops.
//!
//! The HTTP port opens last: when it says that the node is ready, all others accept connections. Each
//! server follows the settings of the cluster; its listener holds it weakly, because `identity` keeps
//! the listeners.

use std::sync::{Arc, Weak};

use futures_util::FutureExt as _;
use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_base::listen::{
    AcmeAcceptor, Handover, KeptSocket, Port, PortAcceptor, PortTls, wait_for_stop,
};
use sojourn_http::HttpListener;
use sojourn_redis::keyspace::Keyspace;
use sojourn_redis::resp::sentinel::{self, Topology};
use sojourn_redis::resp::{self, RedisContext, RedisListener};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_web::server::metrics_listener;
use sojourn_web::{DoctorLog, WebContext, WebServer};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use super::addresses::{address_error, bind_socket, open_port, reopen_port, start_listening};
use super::commands::cluster;
use super::redis_endpoints::RedisEndpoints;
use super::starting::StartingServers;
use super::status::{RedisPortNote, RefusalsNote, StatusNote, watch_requests};
use super::{RunningNode, dev, redirect, redis_topology, staleness_limits};

/// What the servers need: their sockets, and the settings that were checked before the start.
pub struct Ports {
    pub web: TcpSocket,
    /// The certificate files of the HTTP port.
    pub tls: Option<PortTls>,
    /// In their place, with `web.acme`.
    pub acme: Option<AcmeAcceptor>,
    /// With `cluster.accept_on_https`.
    pub handover: Option<Handover>,
    pub redirect: Option<TcpSocket>,
    pub redis: Option<Port>,
    /// For the automatic Redis port.
    pub kept_socket: Option<Arc<KeptSocket>>,
    pub sentinel: Option<Port>,
    /// Also for the Sentinel port.
    pub redis_tls: Option<PortTls>,
    pub metrics: Option<TcpListener>,
}

impl Ports {
    /// `None` for plain HTTP.
    pub fn web_acceptor(&self) -> Option<PortAcceptor> {
        let files = self.tls.as_ref().map(|tls| tls.acceptor.clone());
        let acme = self.acme.clone().map(PortAcceptor::Acme);
        let web = files.map(PortAcceptor::Files).or(acme)?;
        Some(match self.handover.clone() {
            Some(nodes) => PortAcceptor::Shared {
                web: Arc::new(web),
                nodes,
            },
            None => web,
        })
    }
}

/// The port of `redis.listen = "auto"`. It stays closed until an app has a namespace.
fn open_automatic_port(config: &Config, kept_socket: Option<Arc<KeptSocket>>) -> Option<Port> {
    let mut port = Port::unbound(config.redis.automatic.clone()?, kept_socket.clone());
    if resp::RedisSettings::new(config).is_needed {
        // after a failure, its server tries again and reports why
        let _ = port.open();
    } else if let Some(kept) = kept_socket {
        kept.release();
    }
    Some(port)
}

impl RunningNode {
    /// Starts all servers. Returns the record of `sojourn doctor` probes.
    ///
    /// # Errors
    /// A port cannot be opened.
    pub(super) fn open_ports(
        &mut self,
        config: &Config,
        ports: Ports,
        keyspace: Arc<Keyspace>,
        starting: &StartingServers,
    ) -> Result<Arc<DoctorLog>> {
        // the Redis port creates its counters when it is opened, and they need a recorder
        sojourn_web::server::metrics::install_recorder();
        sojourn_identity::describe_sign_ins();
        self.follow_staleness();
        let web_acceptor = ports.web_acceptor();
        let configured = ports
            .redis
            .map(|port| open_port("redis.listen", port))
            .transpose()?;
        let automatic = open_automatic_port(config, ports.kept_socket.clone());
        let context = self.start_redis_server(config, keyspace);
        self.redis_context = Some(context.clone());
        self.serve_connectors(&config.cluster.name, context.clone());
        if let Some(port) = configured.or(automatic) {
            let tls = ports
                .redis_tls
                .map(|tls| self.reload_after_renewals("Redis", tls));
            self.open_redis(
                config,
                port,
                ports.kept_socket,
                tls.clone(),
                context.clone(),
            );
            if let Some(endpoints) = RedisEndpoints::of_this_node(config) {
                let note = StatusNote::RedisEndpoints(endpoints.clone());
                StatusNote::publish(&self.log, move || vec![note.clone()]);
                if let Some(port) = ports.sentinel {
                    self.open_sentinel(port, tls, context, endpoints)?;
                }
            }
        }
        self.publish_redis_port();
        if let Some(listener) = ports.metrics {
            self.open_metrics(listener);
        }
        if let Some(socket) = ports.redirect {
            self.open_redirect(config, socket)?;
        }
        if let Some(tls) = ports.tls {
            self.reload_after_renewals("HTTP", tls);
        }
        starting.release_http();
        self.open_web(config, ports.web, web_acceptor)
    }

    fn open_redirect(&mut self, config: &Config, socket: TcpSocket) -> Result<()> {
        let listener = start_listening("web.redirect_listen", socket)?;
        self.redirect = Some(listener.local_addr().map_err(address_error)?);
        let mut port = HttpListener::plain(listener);
        port.exempt_networks
            .extend_from_slice(&config.web.trusted_proxies);
        let stop = Box::pin(wait_for_stop(self.stop_signal.subscribe()));
        self.servers.spawn_essential(
            "the redirect port",
            redirect::serve(port, self.identity.config.clone(), stop),
        );
        Ok(())
    }

    /// Starts the HTTP server. Returns its record of `sojourn doctor` probes.
    fn open_web(
        &mut self,
        config: &Config,
        socket: TcpSocket,
        tls: Option<PortAcceptor>,
    ) -> Result<Arc<DoctorLog>> {
        let listener = start_listening("web.listen", socket)?;
        let settings = sojourn_web::WebSettings::new(config);
        let mut context = WebContext::new(self.identity.clone(), settings);
        let cluster = Arc::new(cluster::StatusForPages(self.log.clone()));
        sojourn_console::attach(&mut context, cluster, self.certificates.clone());
        if let Some(server) = &self.dev {
            dev::routes::attach(&mut context, server.inbox.clone(), self.log.clone());
        }
        let doctor_log = context.doctor_log.clone();
        self.upstreams = context.upstream_groups();
        crate::site_link::attach(&self.identity, &self.log, self.upstreams.clone());
        context.readiness_probes = self.drain.readiness_probes.clone();
        let server = Arc::new(WebServer::new(context));
        watch_requests(&self.identity, &self.log, &server);
        self.follow_settings(&server, |server, config| {
            server.set_settings(sojourn_web::WebSettings::new(config));
        });
        let address = self.web;
        let is_draining = self.drain.is_draining.clone();
        let served = self.drain.web_port.clone().serve(
            self.stop_signal.subscribe(),
            listener,
            move || start_listening("web.listen", bind_socket("web.listen", address)?),
            move |listener, stop| {
                let listener = HttpListener {
                    tls: tls.clone(),
                    is_draining: is_draining.clone(),
                    ..HttpListener::plain(listener)
                };
                sojourn_web::serve(server.clone(), listener, stop)
            },
        );
        let is_open = self.dev.as_ref().map(|dev| dev.is_open.subscribe());
        let stop = wait_for_stop(self.stop_signal.subscribe());
        self.servers.spawn_essential("the HTTP port", async move {
            if let Some(mut is_open) = is_open {
                tokio::select! {
                    _ = is_open.changed() => {}
                    () = stop => return,
                }
            }
            served.await;
        });
        Ok(doctor_log)
    }

    /// Starts the task that loads renewed certificates of a port until the node stops. Returns the
    /// port's acceptor.
    fn reload_after_renewals(&mut self, port: &'static str, tls: PortTls) -> TlsAcceptor {
        let PortTls {
            acceptor,
            certificate,
        } = tls;
        let stop = self.stop_signal.subscribe();
        self.servers.spawn_essential(
            "reloading certificates",
            certificate.reload_after_renewals(port, wait_for_stop(stop)),
        );
        acceptor
    }

    fn open_metrics(&self, listener: TcpListener) {
        let stop = wait_for_stop(self.stop_signal.subscribe());
        let server = metrics_listener::serve(HttpListener::plain(listener), stop);
        self.servers.spawn_essential("the metrics port", server);
    }

    /// Passes the settings to `target`: now, and after each change.
    pub(super) fn follow_settings<T: Send + Sync + 'static>(
        &self,
        target: &Arc<T>,
        update: impl Fn(&T, &Config) + Send + Sync + 'static,
    ) {
        let target = Arc::downgrade(target);
        self.identity.settings.on_settings(move |config| {
            if let Some(target) = target.upgrade() {
                update(&target, config);
            }
        });
    }

    fn follow_staleness(&self) {
        self.follow_settings(&self.log, |log, config| {
            log.set_staleness(staleness_limits(config));
        });
    }

    /// Starts what the clients of the Redis port and those of connectors share.
    fn start_redis_server(&self, config: &Config, keyspace: Arc<Keyspace>) -> Arc<RedisContext> {
        self.follow_settings(&keyspace, |keyspace, config| {
            keyspace.set_read_mode(config.redis.reads);
        });
        let settings = resp::RedisSettings::new(config);
        let context = Arc::new(RedisContext::new(
            self.identity.clone(),
            keyspace.clone(),
            settings,
        ));
        self.run_keyspace_tasks(keyspace, context.clone());
        self.follow_settings(&context, |context, config| {
            context.set_settings(resp::RedisSettings::new(config));
        });
        let id = self.log.node_id();
        let weak_context = Arc::downgrade(&context);
        StatusNote::publish(&self.log, move || {
            let context = weak_context.upgrade();
            let refusals = context.as_deref().and_then(RefusalsNote::of);
            let mut notes = cluster::note_unauthenticated_clients(id, context);
            notes.extend(refusals.map(StatusNote::Refusals));
            notes
        });
        context
    }

    fn open_redis(
        &self,
        config: &Config,
        port: Port,
        kept_socket: Option<Arc<KeptSocket>>,
        tls: Option<TlsAcceptor>,
        context: Arc<RedisContext>,
    ) {
        self.watch_cluster_contact(context.clone());
        let address = port.address().clone();
        let is_automatic = config.redis.automatic.is_some();
        let reopen = move || {
            if is_automatic {
                let mut port = Port::unbound(address.clone(), kept_socket.clone());
                if port.is_kept() {
                    // the socket still listens, and only closing an open port releases it
                    let _ = port.open();
                }
                Ok(port)
            } else {
                reopen_port("redis.listen", &address)
            }
        };
        let served = self.drain.redis_port.clone().serve(
            self.redis_stop_signal.subscribe(),
            port,
            reopen,
            move |port, stop| {
                let tls = tls.clone();
                resp::serve_listener(context.clone(), RedisListener { port, tls }, stop)
            },
        );
        self.servers.spawn_essential("the Redis port", served);
    }

    /// Until an app needs its Redis port or a connector comes, the node does only what a leader must.
    fn run_keyspace_tasks(&self, keyspace: Arc<Keyspace>, context: Arc<RedisContext>) {
        self.run_until_redis_stops("Redis subscriptions", async move {
            tokio::select! {
                biased;
                () = context.wait_until_clients_are_possible() => {}
                () = keyspace.clone().run_leader_tasks() => {}
            }
            keyspace.run_tasks().await;
        });
    }

    fn publish_redis_port(&self) {
        let log = Arc::downgrade(&self.log);
        let config = Arc::downgrade(&self.identity.config);
        let context = self.redis_context.as_ref().map(Arc::downgrade);
        let local_apps = self.local_apps.clone();
        StatusNote::publish(&self.log, move || {
            let (Some(log), Some(config)) = (log.upgrade(), config.upgrade()) else {
                return Vec::new();
            };
            let config = config.snapshot();
            let context = context.as_ref().and_then(Weak::upgrade);
            if local_apps.update(&config, context.as_deref(), log.wall_clock()) {
                let local_apps = local_apps.clone();
                tokio::task::spawn_blocking(move || local_apps.save());
            }
            let stranded = local_apps.find_stranded();
            let note = RedisPortNote::of(log.node_id(), &config, context.as_deref(), stranded);
            vec![StatusNote::RedisPort(note)]
        });
    }

    /// Makes the Redis port refuse commands while no leader answers, and for good after a removal.
    fn watch_cluster_contact(&self, context: Arc<RedisContext>) {
        let log = self.log.clone();
        let stop = self.redis_stop_signal.subscribe();
        self.servers.spawn_essential("the Redis port", async move {
            tokio::select! {
                _ = log.wait_for_removal() => {}
                () = wait_for_stop(stop.clone()) => {}
                () = resp::watch_leader_contact(context.clone()) => {}
            }
            // a removal also stops the node, and the stop may be seen first
            if log.wait_for_removal().now_or_never().is_some() {
                context.set_cut_off(true);
            }
            wait_for_stop(stop).await;
        });
    }

    fn open_sentinel(
        &mut self,
        port: Port,
        tls: Option<TlsAcceptor>,
        context: Arc<RedisContext>,
        own: RedisEndpoints,
    ) -> Result<()> {
        let listener = RedisListener {
            port: open_port("redis.sentinel_listen", port)?,
            tls,
        };
        // this node serves apps as well as any other, until it knows the address of the leader
        let (sender, topology) = watch::channel(Topology {
            master: own.redis,
            other_sentinels: Vec::new(),
        });
        self.run_until_redis_stops(
            "the Sentinel port",
            redis_topology::follow(self.log.clone(), sender),
        );
        let stop = wait_for_stop(self.redis_stop_signal.subscribe());
        self.servers.spawn_essential(
            "the Sentinel port",
            sentinel::serve_sentinel(context, listener, topology, stop),
        );
        Ok(())
    }

    /// Starts an essential task that has nothing to finish when the node stops.
    pub fn run_until_stop(
        &self,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        self.run_until(&self.stop_signal, name, task);
    }

    /// The same for a task that the clients of the Redis port need.
    fn run_until_redis_stops(
        &self,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        self.run_until(&self.redis_stop_signal, name, task);
    }

    fn run_until(
        &self,
        signal: &watch::Sender<bool>,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        let stop = wait_for_stop(signal.subscribe());
        self.servers.spawn_essential(name, async move {
            tokio::select! {
                () = task => {}
                () = stop => {}
            }
        });
    }
}
