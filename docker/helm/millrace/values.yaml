# See docs/getting-started/kubernetes.md.

# Your copy of the image, such as registry.example.com/millrace:TAG, and Secrets for pulling it, as in a pod.
image: millrace
imagePullSecrets: []

# From `kafka-storage random-uuid`. If it is empty, the first installation chooses one.
clusterId: ""

brokers:
  count: 3
  # A storage class of "" is the default one. Kubernetes refuses later changes of `storage`.
  storage: {size: 100Gi, class: ""}
  # A node has at most one shard for each requested core.
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  nodeSelector: {}
  tolerations: []

controllers:
  # The voters of the quorum. Neither `count` nor `dedicated` can change after the installation.
  count: 3
  # If false, the first brokers are also the controllers, and the values below have no effect.
  dedicated: false
  storage: {size: 10Gi, class: ""}
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  nodeSelector: {}
  tolerations: []

# Properties of all nodes, such as `log.retention.hours: 72`.
properties: {}
# Further variables of all nodes, as in a container's `env`. Use them for properties whose values are in Secrets.
env: []

# How long a restarted pod must be ready before a rolling update stops the next one.
minReadySeconds: 30

# Either value turns on TLS for all listeners.
tls:
  # A Secret with tls.key, tls.crt and ca.crt.
  secretName: ""
  # An issuer of cert-manager, such as {name: my-ca, kind: ClusterIssuer}, which then writes that Secret.
  issuerRef: {}

sasl:
  # A Secret whose keys are users and whose values are their passwords. It must have the super users `node` and `admin`.
  # This turns on authentication and ACLs for all listeners.
  secretName: ""

# A Service for each broker, for clients outside Kubernetes. {id} stands for the broker's ID.
external:
  # LoadBalancer or NodePort.
  type: ""
  # The name under which clients reach a broker, such as kafka-{id}.example.com.
  host: ""
  # The port of every load balancer. With NodePort, a broker has the port firstNodePort + ID instead.
  port: 9094
  firstNodePort: 30090
  annotations: {}

# A ServiceMonitor and a PrometheusRule with Millrace's alerts, for the Prometheus Operator.
monitoring:
  enabled: false
  # The labels by which your Prometheus selects both, such as {release: kube-prometheus-stack}.
  labels: {}
