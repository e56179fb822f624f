# Generated from docker/helm/millrace by `node tools/generate/chart.ts`. See docs/getting-started/kubernetes.md.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "millrace"
  labels: {"app.kubernetes.io/name":"millrace"}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {"app.kubernetes.io/name":"millrace"}
---
apiVersion: v1
kind: Service
metadata:
  name: "millrace-nodes"
  labels: {"app.kubernetes.io/name":"millrace"}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, and while they wait until they may stop.
  publishNotReadyAddresses: true
  selector: {"app.kubernetes.io/name":"millrace"}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
    - {name: controller, port: 9093, targetPort: controller}
    - {name: metrics, port: 9644, targetPort: metrics}
---
# This Service has the ready brokers. The console, the schema registry and the REST proxy are on port 8081.
apiVersion: v1
kind: Service
metadata:
  name: "millrace"
  labels: {"app.kubernetes.io/name":"millrace"}
spec:
  selector: {app.kubernetes.io/name: "millrace"}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
    - {name: http, port: 8081, targetPort: http}
---
# Kafka clients begin here. Only readiness keeps them from the pod of a dead machine.
apiVersion: v1
kind: Service
metadata:
  name: "millrace-bootstrap"
  labels: {"app.kubernetes.io/name":"millrace"}
spec:
  publishNotReadyAddresses: false
  selector: {app.kubernetes.io/name: "millrace"}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "millrace"
  labels: {"app.kubernetes.io/name":"millrace"}
spec:
  serviceName: millrace-nodes
  replicas: 3
  # No node is ready before a majority of the controllers runs.
  podManagementPolicy: Parallel
  # The nodes pause by themselves. With minReadySeconds, Kubernetes 1.37 would delete all outdated pods at once if they
  # had been ready for less than that.
  selector:
    matchLabels: {"app.kubernetes.io/name":"millrace"}
  template:
    metadata:
      labels: {"app.kubernetes.io/name":"millrace"}
    spec:
      automountServiceAccountToken: false
      # A service named kafka would add variables that look like configuration keys.
      enableServiceLinks: false
      # At SIGTERM a node waits until the cluster can do without it, hands its leaderships over, and flushes its logs.
      terminationGracePeriodSeconds: 300
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      affinity: {"podAntiAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"podAffinityTerm":{"labelSelector":{"matchLabels":{"app.kubernetes.io/name":"millrace"}},"topologyKey":"kubernetes.io/hostname"},"weight":100}]}}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {"matchLabels":{"app.kubernetes.io/name":"millrace"}}
      containers:
        - name: millrace
          image: "millrace"
          command:
            - /bin/sh
            - -c
            - |
              if [ "$KAFKA_NODE_ID" -lt 3 ]; then
                export KAFKA_PROCESS_ROLES=broker,controller KAFKA_LISTENERS="$KAFKA_LISTENERS,CONTROLLER://:9093"
              fi
              if [ -n "$ZONE" ]; then export KAFKA_BROKER_RACK="$ZONE"; fi
              if [ -e "/mnt/maintenance/$KAFKA_NODE_ID" ]; then
                # The first process of a container ignores a signal for which it has no handler.
                trap 'exit 0' TERM
                # The remedies need the properties file. If it cannot be written, the pod must still stay up.
                /etc/kafka/docker/configure
                echo "Node $KAFKA_NODE_ID is in maintenance. It starts once its ID is removed from the value maintenance."
                while [ -e "/mnt/maintenance/$KAFKA_NODE_ID" ]; do sleep 1; done
              fi
              exec /etc/kafka/docker/run
          env:
            - name: CLUSTER_ID
              valueFrom:
                configMapKeyRef: {name: millrace-cluster, key: id}
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # Empty unless Kubernetes copies this label from the machine to the pod.
            - name: ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            - name: KAFKA_NODE_ID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - {name: DOMAIN, value: "millrace-nodes.$(NAMESPACE).svc"}
            - {name: KAFKA_PROCESS_ROLES, value: broker}
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 0@millrace-0.$(DOMAIN):9093,1@millrace-1.$(DOMAIN):9093,2@millrace-2.$(DOMAIN):9093
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD).$(DOMAIN):9092"}
            - name: KAFKA_LISTENER_SECURITY_PROTOCOL_MAP
              value: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
            # A folder of its own keeps the volume's lost+found out of the log directory.
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/logs}
            - {name: KAFKA_MILLRACE_METRICS_LISTENER, value: "http://0.0.0.0:9644"}
            # Without this key a node has a thread for each core of the machine, however few the pod requests.
            - name: KAFKA_NUM_IO_THREADS
              valueFrom:
                resourceFieldRef: {resource: requests.cpu}
            - name: KAFKA_MILLRACE_MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - name: KAFKA_MILLRACE_HTTP_ALLOWED_HOSTS
              value: "millrace,millrace.$(NAMESPACE),millrace.$(NAMESPACE).svc,millrace.$(NAMESPACE).svc.cluster.local"
            - name: KAFKA_MILLRACE_SAFE_SHUTDOWN_PAUSE_MS
              value: "30000"
            - name: KAFKA_MILLRACE_SAFE_SHUTDOWN_TIMEOUT_MS
              value: "240000"
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: http, containerPort: 8081}
            - {name: controller, containerPort: 9093}
            - {name: metrics, containerPort: 9644}
          lifecycle:
            # A node that is still being loaded would miss SIGTERM, and be killed at the end of the grace period.
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -c
                  - for _ in `seq 20`; do [ -e "/mnt/maintenance/$KAFKA_NODE_ID" ] || nc -z 127.0.0.1 9644 && break; sleep 1; done
          # There is no liveness probe: a node that cannot continue ends itself, and a restart does not bring a quorum back.
          readinessProbe:
            # With `ready`, a node that has started also waits for its replicas.
            httpGet: {path: "/healthz?ready", port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: config, mountPath: /opt/kafka/config}
            - {name: maintenance, mountPath: /mnt/maintenance, readOnly: true}
      volumes:
        - {name: config, emptyDir: {}}
        - name: maintenance
          configMap: {name: millrace-maintenance, optional: true}
  volumeClaimTemplates:
    # Kubernetes adds the first two fields, and without them Argo CD would see a difference for ever.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
