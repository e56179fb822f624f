# See docs/getting-started/kubernetes.md.

# Your copy of the image, such as registry.example.com/millrace:TAG, and Secrets for pulling it, as in a pod.
image: millrace
imagePullSecrets: []
imagePullPolicy: ""

# The resources have the name of the release. With nameOverride, or as a dependency, that is RELEASE-NAME, and
# fullnameOverride replaces it all. The name cannot change after the installation.
nameOverride: ""
fullnameOverride: ""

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
# extraEnv is added to env.
env: []
extraEnv: []
envFrom: []

# How long a restarted node must be back before the next one stops, so that its old address has left the caches.
minReadySeconds: 30
# A node that is asked to stop waits until that is safe, for at most this long less a minute.
terminationGracePeriodSeconds: 300

# If true, no two brokers and no two dedicated controllers share a machine. A pod without a free machine stays pending.
separateMachines: false

# The IDs of nodes whose pods, from their next start, run without the node, so that you can work on its files.
maintenance: []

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
  # If true, outside clients need neither SASL nor a certificate.
  allowAnonymous: false
  annotations: {}
  # As in a Service.
  loadBalancerSourceRanges: []
  loadBalancerClass: ""
  externalTrafficPolicy: ""

# The two Services for clients in Kubernetes.
service:
  annotations: {}
  # If true, the bootstrap Service also has the brokers that are not ready, and those of dead machines.
  publishNotReadyAddresses: false

# A ServiceMonitor and a PrometheusRule with Millrace's alerts, for the Prometheus Operator.
monitoring:
  enabled: false
  # The labels by which your Prometheus selects both, such as {release: kube-prometheus-stack}.
  labels: {}
  # With TLS or SASL, metrics need a bearer token, for which the chart creates the Secret NAME-metrics. A Secret of your
  # own, with the key `token`, replaces it.
  secretName: ""
  # If true, the chart creates no token.
  allowAnonymous: false

# For all resources. The labels are also those of the pods.
commonLabels: {}
commonAnnotations: {}

# The pods' account, which needs no rights. serviceAccountName is short for serviceAccount.name.
serviceAccountName: ""
serviceAccount: {create: false, name: "", annotations: {}}
automountServiceAccountToken: false

# These add to the settings for the `restricted` standard. null removes an ID, and on OpenShift the chart omits these three.
podSecurityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
# Also known as securityContext.
containerSecurityContext: {}

# The rest is as in a pod. Under `brokers` or `controllers`, each replaces the value here for those pods.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
# These replace the chart's spread across zones and machines. One without a labelSelector selects the pods of its role.
topologySpreadConstraints: []
priorityClassName: ""
schedulerName: ""
runtimeClassName: ""
dnsConfig: {}
hostAliases: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
# Also known as sidecars.
extraContainers: []
