# Protects a service with sign-in, by Traefik 3. This is the static part; traefik-dynamic.yml has the rules.
#
#   traefik --configFile=cluster/examples/traefik.yml
#
# docs/integrate/proxies.md#traefik has the settings for sojourn.toml.
# To check the result: sojourn doctor https://app.example.com

entryPoints:
  web:
    address: "127.0.0.1:8082"
    forwardedHeaders:
      # replaces X-Forwarded-* headers of clients; this is the default, keep it off
      insecure: false

providers:
  file:
    filename: cluster/examples/traefik-dynamic.yml
