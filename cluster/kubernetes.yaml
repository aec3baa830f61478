# Three nodes in Kubernetes.
#
#   kubectl apply -f cluster/kubernetes.yaml
#   kubectl exec sojourn-0 -- sojourn cluster token --uses 2 |
#       kubectl create secret generic sojourn-join --from-file=token=/dev/stdin --dry-run=client -o yaml |
#       kubectl apply -f -
#
# The second command lets the other nodes join. Run it once, when sojourn-0 is ready. First change `image`,
# SOJOURN_PUBLIC_URL and SOJOURN_WEB_TRUSTED_PROXIES, and point your ingress at the service `sojourn`.
# docs/operate/containers.md says where the image comes from, and how to scale, upgrade, back up and replace a lost volume.
#
# kubernetes-app.yaml has an app that stores its sessions here, through the connector.
#
# All nodes start at the same time, because members need each other to become ready.

apiVersion: v1
kind: Service
metadata:
  name: sojourn
spec:
  selector: { app: sojourn }
  ports:
    - { name: http, port: 80, targetPort: http }
---
# Gives each node a name, also while it is not ready: members have to find each other first. Connectors use it too.
apiVersion: v1
kind: Service
metadata:
  name: sojourn-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: sojourn }
  ports:
    - { name: cluster, port: 3001 }
    - { name: metrics, port: 3002 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sojourn
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: sojourn }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sojourn
spec:
  serviceName: sojourn-nodes
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: sojourn }
  template:
    metadata:
      labels: { app: sojourn }
    spec:
      # A node that stops answers /readyz with 503 until the probe below has seen it, and finishes its requests.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: sojourn }
      containers:
        - name: sojourn
          image: registry.example.com/sojourn:0.7.0
          # the first node founds the cluster; a new one waits for the secret sojourn-join, and a member needs none
          args: [serve, --join-file, /join/token, --founder, sojourn-0.sojourn-nodes]
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: SOJOURN_DATA, value: /data/node }
            - { name: SOJOURN_CLUSTER_LISTEN, value: "0.0.0.0:3001" }
            - { name: SOJOURN_CLUSTER_ADVERTISE, value: "$(POD).sojourn-nodes:3001" }
            - { name: SOJOURN_PUBLIC_URL, value: "https://id.example.com" }
            # apps use the connector, which needs only the cluster port
            - { name: SOJOURN_REDIS_LISTEN, value: "" }
            # the network of the ingress
            - { name: SOJOURN_WEB_TRUSTED_PROXIES, value: "10.0.0.0/8" }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: join, mountPath: /join, readOnly: true }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 250m, memory: 768Mi }
            # see "Memory" in docs/operate/containers.md
            limits: { memory: 1536Mi }
          ports:
            - { name: http, containerPort: 3000 }
            - { name: cluster, containerPort: 3001 }
            - { name: metrics, containerPort: 3002 }
          # a new node may wait a day for its token; the other probes begin afterwards
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 43200
          # alive, also while it waits for the other nodes
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            failureThreshold: 6
          # ready: it can answer requests, and a rolling update may stop the next pod
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            failureThreshold: 1
      volumes:
        - name: join
          secret: { secretName: sojourn-join, optional: true, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
