# The dynamic part of traefik.yml. Change app.example.com, 127.0.0.1:3000 (Sojourn) and 127.0.0.1:9000 (the service).

http:
  routers:
    app:
      # if you protect only some paths, include /.sojourn/enter: there Sojourn gives browsers a cookie for this host
      rule: "Host(`app.example.com`)"
      entryPoints: [web]
      # in this order: forged headers are removed before Sojourn's are added
      middlewares: [no-forgeries, signed-in]
      service: app
    # only for MCP servers: some AI agents look here for where to sign in
    agents:
      rule: "Host(`app.example.com`) && PathPrefix(`/.well-known/oauth-protected-resource`)"
      entryPoints: [web]
      service: sojourn

  middlewares:
    # An empty value removes a header. Traefik has no wildcards here, so the list contains every spelling that a service
    # may treat like the real header.
    no-forgeries:
      headers:
        customRequestHeaders:
          Remote-User: ""
          Remote-Email: ""
          Remote-Name: ""
          Remote-Groups: ""
          Remote-Jwt: ""
          Remote_User: ""
          Remote_Email: ""
          Remote_Name: ""
          Remote_Groups: ""
          Remote_Jwt: ""
          Remote.User: ""
          Remote.Email: ""
          Remote.Name: ""
          Remote.Groups: ""
          Remote.Jwt: ""
          X-Original-URL: ""
          X-Original-URI: ""
          X-Original-Method: ""
          X-Rewrite-URL: ""

    signed-in:
      forwardAuth:
        address: "http://127.0.0.1:3000/api/authz/forward-auth?authorization=copy"
        # Traefik itself describes the request, and ignores the client's X-Forwarded-* headers
        trustForwardHeader: false
        # the last two keep keys from the service: Sojourn returns the client's Authorization unless it is one
        authResponseHeaders:
          [Remote-User, Remote-Email, Remote-Name, Remote-Groups, Remote-Jwt, Authorization, Sojourn-Token]

  services:
    app:
      loadBalancer:
        servers:
          - url: "http://127.0.0.1:9000"
    sojourn:
      loadBalancer:
        servers:
          - url: "http://127.0.0.1:3000"
