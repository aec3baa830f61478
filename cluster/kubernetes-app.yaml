# An app that keeps its sessions in the nodes of kubernetes.yaml, with the connector as its sidecar. Needs Kubernetes 1.29
# or newer.
#
#   kubectl create secret generic sojourn-connect \
#       --from-literal=token="$(kubectl exec sojourn-0 -- sojourn cluster token --connector)"
#   kubectl create secret generic shop --from-literal=SESSION_SECRET="$(openssl rand -base64 32)" \
#       --from-literal=REDIS_URL="$(kubectl exec sojourn-0 -- sojourn app add shop --redis)"
#   kubectl apply -f cluster/kubernetes-app.yaml
#
# First change both images, or copy `initContainers` and `volumes` into your own app's pod.

apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      # if the nodes are in another namespace, this lets the sidecar resolve their names:
      # dnsConfig: { searches: [NAMESPACE.svc.cluster.local] }
      containers:
        # examples/shop; its URL names 127.0.0.1:3003, where the sidecar listens
        - name: shop
          image: registry.example.com/shop:1
          envFrom:
            - secretRef: { name: shop }
          env:
            - { name: HOST, value: "0.0.0.0" }
          ports:
            - { name: http, containerPort: 4000 }
      initContainers:
        - name: sojourn-connect
          image: registry.example.com/sojourn:0.7.0
          # makes it a sidecar, which starts before the app and stops after it
          restartPolicy: Always
          # it learns the pods' own names from any node, and connects to each
          args: [connect, --token-file, /connect/token, --node, "sojourn-nodes:3001"]
          volumeMounts:
            - { name: sojourn-connect, mountPath: /connect, readOnly: true }
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          resources:
            requests: { cpu: 50m, memory: 32Mi }
          # the app starts once a node answers; the check itself waits for two seconds
          startupProbe:
            exec: { command: [sojourn, connect, --check] }
            timeoutSeconds: 3
            periodSeconds: 2
            failureThreshold: 300
          # A pod that reaches no node gets no requests. There is no liveness probe: a restart would bring no node back,
          # and would close the app's connections.
          readinessProbe:
            exec: { command: [sojourn, connect, --check] }
            timeoutSeconds: 3
            periodSeconds: 5
            failureThreshold: 2
      volumes:
        - name: sojourn-connect
          secret: { secretName: sojourn-connect }
