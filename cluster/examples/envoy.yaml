# Protects a service with sign-in. Envoy asks Sojourn about each request, and adds the user to the request's headers.
# This file has not been run with Envoy. docs/integrate/proxies.md#envoy says what was tested instead.
#
#   envoy -c cluster/examples/envoy.yaml
#
# Change app.example.com, port 3000 (Sojourn), port 9000 (the service) and the listener, and terminate TLS there.
# Say who has access: sojourn app add app --url https://app.example.com --allow staff
# To check the result: sojourn doctor https://app.example.com

static_resources:
  listeners:
    - address:
        socket_address: { address: 127.0.0.1, port_value: 8083 }
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: app
                # adds the client's real address to X-Forwarded-For, and replaces X-Forwarded-Proto
                use_remote_address: true
                # drops headers such as Remote_User, which some services treat like Remote-User
                common_http_protocol_options:
                  headers_with_underscores_action: DROP_HEADER
                upgrade_configs:
                  - upgrade_type: websocket
                route_config:
                  virtual_hosts:
                    - name: app
                      # never "*": a client could name another host, and reach the service by the rules of that host
                      domains: ["app.example.com", "app.example.com:8083"]
                      request_headers_to_remove:
                        [remote.user, remote.email, remote.name, remote.groups, remote.jwt, x-rewrite-url]
                      routes:
                        # includes /.sojourn/enter: there Sojourn gives browsers a cookie for this host
                        - match: { prefix: "/" }
                          route: { cluster: service }
                http_filters:
                  - name: envoy.filters.http.ext_authz
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
                      transport_api_version: V3
                      failure_mode_allow: false
                      status_on_error: { code: ServiceUnavailable }
                      # all headers: otherwise Sojourn sees no cookies, and cannot check Destination or method overrides
                      allowed_headers:
                        patterns:
                          - safe_regex: { regex: ".*" }
                      http_service:
                        server_uri: { uri: "http://127.0.0.1:3000", cluster: sojourn, timeout: 10s }
                        # no slash at the end: Envoy appends the request's path
                        path_prefix: /api/authz/ext-authz
                        authorization_response:
                          # each replaces a header that the client may have forged
                          allowed_upstream_headers:
                            patterns:
                              - prefix: remote-
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router

  clusters:
    - name: sojourn
      load_assignment:
        cluster_name: sojourn
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    socket_address: { address: 127.0.0.1, port_value: 3000 }
    - name: service
      load_assignment:
        cluster_name: service
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    socket_address: { address: 127.0.0.1, port_value: 9000 }
