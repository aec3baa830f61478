# at the end of application.yml; the dashes allow a second `spring:`
---
spring:
  security:
    oauth2:
      client:
        registration:
          {{registration}}:
            client-id: "{{client_id}}"
            client-secret: "{{client_secret}}"
            redirect-uri: "{{callback}}"
            scope: openid,profile,email
        provider:
          {{registration}}:
            issuer-uri: "{{issuer}}"
