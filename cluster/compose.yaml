# Three nodes in containers of their own, and nginx in front of them. This file and the image are all that it needs:
#
#   docker load --input sojourn-image-0.7.0-amd64.tar
#   docker compose --file compose.yaml up
#
# Then open http://localhost:8080. docs/operate/containers.md says where the image comes from, and how to upgrade and
# back up. Needs Docker Compose 2.23.1 or newer.
#
# Apps on the network `fleet` store their sessions through two connectors, at sojourn-redis:6379. This prints an app's
# URL, with its password:
#
#   docker compose exec one sojourn app add shop --redis
#
# `one` founds the cluster, `token` asks it for a join token, and the others wait for this token. Members ignore all
# that: after a full stop, the nodes may start in any order.

x-node: &node
  image: sojourn:0.7.0
  command: [serve, --join-file, /join/token, --founder, one]
  restart: unless-stopped
  stop_grace_period: 45s
  # see "Memory" in docs/operate/containers.md
  mem_limit: 1536m
  networks: [fleet]

x-settings: &settings
  SOJOURN_CLUSTER_LISTEN: 0.0.0.0:3001
  SOJOURN_PUBLIC_URL: http://localhost:8080
  # the nodes have no Redis port of their own, and print URLs with that of the connector
  SOJOURN_REDIS_LISTEN: ""
  SOJOURN_REDIS_ADVERTISE: sojourn-redis:6379
  SOJOURN_WEB_TRUSTED_PROXIES: 172.28.7.0/24

services:
  one:
    <<: *node
    environment: { <<: *settings, SOJOURN_CLUSTER_ADVERTISE: "one:3001" }
    volumes: ["one:/data", "join:/join"]

  two:
    <<: *node
    environment: { <<: *settings, SOJOURN_CLUSTER_ADVERTISE: "two:3001" }
    volumes: ["two:/data", "join:/join"]

  three:
    <<: *node
    environment: { <<: *settings, SOJOURN_CLUSTER_ADVERTISE: "three:3001" }
    volumes: ["three:/data", "join:/join"]

  # runs once, on the data of `one`
  token:
    <<: *node
    command: [cluster, token, --uses, "2", --file, /join/token]
    restart: on-failure
    healthcheck: { disable: true }
    volumes: ["one:/data", "join:/join"]
    depends_on: { one: { condition: service_healthy } }

  # runs once too. The connector's token has a volume of its own, because the connector must not see a join token.
  connector-token:
    <<: *node
    command: [cluster, token, --connector, --file, /join/connector-token]
    restart: on-failure
    healthcheck: { disable: true }
    volumes: ["one:/data", "connector:/join"]
    depends_on: { one: { condition: service_healthy } }

  # Every client needs a password. The port has no TLS, so do not publish it.
  connector: &connector
    <<: *node
    command: [connect, --token-file, /join/connector-token, --listen, "0.0.0.0:6379",
              --node, "one:3001", --node, "two:3001", --node, "three:3001"]
    healthcheck: { test: [CMD, sojourn, connect, --check, --listen, "127.0.0.1:6379"] }
    networks: { fleet: { aliases: [sojourn-redis] } }
    volumes: ["connector:/join"]
    depends_on: { connector-token: { condition: service_completed_successfully } }

  # has the same alias, so that apps connect to one while you replace the other
  connector-two: *connector

  nginx:
    image: nginx:stable
    restart: unless-stopped
    configs: [{ source: nginx, target: /etc/nginx/conf.d/default.conf }]
    ports: ["127.0.0.1:8080:8080"]
    networks: [fleet]
    depends_on: [one, two, three]

configs:
  nginx:
    # nginx.conf explains these settings. A container may get another address when it is replaced, so nginx looks up the
    # names again every second. Compose reads $$ as $.
    content: |
      upstream sojourn {
          zone sojourn 256k;
          resolver 127.0.0.11 valid=1s ipv6=off;
          server one:3000 max_fails=0 resolve;
          server two:3000 max_fails=0 resolve;
          server three:3000 max_fails=0 resolve;
          keepalive 64;
      }
      server {
          listen 8080;
          large_client_header_buffers 4 32k;
          location / {
              proxy_pass http://sojourn;
              proxy_http_version 1.1;
              proxy_set_header Connection "";
              proxy_set_header Host $$http_host;
              proxy_set_header X-Forwarded-For $$remote_addr;
              proxy_set_header X-Forwarded-Proto $$scheme;
              proxy_next_upstream error timeout http_503;
              proxy_next_upstream_tries 3;
              proxy_connect_timeout 300ms;
              proxy_read_timeout 35s;
              proxy_buffer_size 32k;
              proxy_buffers 8 32k;
          }
      }

networks:
  fleet:
    ipam: { config: [{ subnet: 172.28.7.0/24 }] }

volumes: { one: {}, two: {}, three: {}, join: {}, connector: {} }
