curl -u '{{client_id}}:{{client_secret}}' '{{issuer}}/oauth/token' \
    -d grant_type=client_credentials -d resource=https://HOST
