{{- $release := .Release.Name }}
{{- $protocol := include "millrace.protocol" . }}
{{- $listener := include "millrace.listener" . }}
{{- $tlsSecret := include "millrace.tlsSecret" . }}
{{- $external := .Values.external }}
{{- $isCombined := not .Values.controllers.dedicated }}
{{- range $role := ternary (list "broker") (list "broker" "controller") $isCombined }}
{{- $isBroker := eq $role "broker" }}
{{- $nodes := ternary $.Values.brokers $.Values.controllers $isBroker }}
{{- $name := ternary $release (print $release "-controller") $isBroker }}
{{- $service := ternary (print $release "-nodes") $name $isBroker }}
{{- /* A StatefulSet's selector cannot change, so this stays the only label. */}}
{{- $labels := printf "{app.kubernetes.io/name: %q}" $name }}
{{- $isExternal := and $isBroker $external.type }}
{{- $hasCommandConfig := and $isBroker (ne $protocol "PLAINTEXT") }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $service }}
  labels: {{ $labels }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports:
    {{- if $isBroker }}
    - {name: kafka, port: 9092, targetPort: kafka}
    {{- end }}
    - {name: controller, port: 9093, targetPort: controller}
    - {name: metrics, port: 9644, targetPort: metrics}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote $name }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $labels }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
  labels: {{ $labels }}
spec:
  serviceName: {{ $service }}
  replicas: {{ $nodes.count }}
  {{- if not $isBroker }}
  ordinals: {start: 1000}
  {{- end }}
  # No node is ready before a majority of the controllers runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ $.Values.minReadySeconds }}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      automountServiceAccountToken: false
      # A service named kafka would add variables that look like configuration keys.
      enableServiceLinks: false
      # At SIGTERM a node hands its leaderships over and flushes its logs.
      terminationGracePeriodSeconds: 300
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- with $nodes.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with $nodes.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          # Otherwise a tainted machine counts as one with 0 pods, and no other machine may get a second pod.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {{ $labels }}
      containers:
        - name: millrace
          image: {{ quote $.Values.image }}
          command:
            - /bin/sh
            - -c
            - |
              {{- if $isCombined }}
              if [ "$KAFKA_NODE_ID" -lt {{ $.Values.controllers.count }} ]; then
                export KAFKA_PROCESS_ROLES=broker,controller KAFKA_LISTENERS="$KAFKA_LISTENERS,CONTROLLER://:9093"
              fi
              {{- end }}
              {{- if not (or (hasKey $.Values.properties "broker.rack") (include "millrace.isInEnv" (list $ "broker.rack"))) }}
              if [ -n "$ZONE" ]; then export KAFKA_BROKER_RACK="$ZONE"; fi
              {{- end }}
              {{- if $isExternal }}
              {{- $port := ternary "$((%d + KAFKA_NODE_ID))" "%d" (eq $external.type "NodePort") }}
              {{- $number := ternary $external.firstNodePort $external.port (eq $external.type "NodePort") }}
              outside="{{ replace "{id}" "${KAFKA_NODE_ID}" $external.host }}:{{ printf $port (int $number) }}"
              export KAFKA_ADVERTISED_LISTENERS="$KAFKA_ADVERTISED_LISTENERS,EXTERNAL://$outside"
              {{- end }}
              {{- if $tlsSecret }}
              {{- $.Files.Get "files/tls.sh" | trim | nindent 14 }}
              {{- end }}
              {{- if $.Values.sasl.secretName }}
              {{- $.Files.Get "files/sasl.sh" | trim | nindent 14 }}
              {{- end }}
              {{- if $hasCommandConfig }}
              printf '%s\n' '{{ include "millrace.adminProperties" $ | indent 14 | trim }}' >/opt/kafka/config/admin.properties
              {{- end }}
              exec /etc/kafka/docker/run
          env:
            - name: CLUSTER_ID
              valueFrom:
                configMapKeyRef: {name: {{ $release }}-cluster, key: id}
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
            - {name: DOMAIN, value: "{{ $service }}.$(NAMESPACE).svc"}
            - {name: KAFKA_PROCESS_ROLES, value: {{ $role }}}
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: {{ include "millrace.voters" $ }}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            {{- if $isBroker }}
            - {name: KAFKA_LISTENERS, value: "{{ $listener }}://:9092{{ if $isExternal }},EXTERNAL://:9094{{ end }}"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "{{ $listener }}://$(POD).$(DOMAIN):9092"}
            {{- else }}
            - {name: KAFKA_LISTENERS, value: "CONTROLLER://:9093"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "CONTROLLER://$(POD).$(DOMAIN):9093"}
            {{- end }}
            - name: KAFKA_LISTENER_SECURITY_PROTOCOL_MAP
              value: {{ $listener }}:{{ $protocol }},CONTROLLER:{{ $protocol }}{{ if $isExternal }},EXTERNAL:{{ $protocol }}{{ end }}
            {{- if $hasCommandConfig }}
            - {name: KAFKA_INTER_BROKER_LISTENER_NAME, value: {{ $listener }}}
            - {name: MILLRACE_SERVER, value: "$(POD).$(DOMAIN):9092"}
            - {name: MILLRACE_COMMAND_CONFIG, value: /opt/kafka/config/admin.properties}
            {{- end }}
            # A folder of its own keeps the volume's lost+found out of the log directory.
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/logs}
            - {name: KAFKA_MILLRACE_METRICS_LISTENER, value: "http://0.0.0.0:9644"}
            {{- if not (or (hasKey $.Values.properties "num.io.threads") (include "millrace.isInEnv" (list $ "num.io.threads"))) }}
            # Without this key a node has a thread for each core of the machine, however few the pod requests.
            - name: KAFKA_NUM_IO_THREADS
              valueFrom:
                resourceFieldRef: {resource: requests.cpu}
            {{- end }}
            {{- include "millrace.properties" $ | trim | nindent 12 }}
            {{- with $.Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            {{- if $isBroker }}
            - {name: kafka, containerPort: 9092}
            - {name: http, containerPort: 8081}
            {{- end }}
            {{- if $isExternal }}
            - {name: external, containerPort: 9094}
            {{- end }}
            - {name: controller, containerPort: 9093}
            - {name: metrics, containerPort: 9644}
          # There is no liveness probe: a node that cannot continue ends itself, and a restart does not bring a quorum back.
          readinessProbe:
            # With `ready`, a node that has started also waits for its replicas. Images up to 0.7.0 ignore the query.
            httpGet: {path: "/healthz?ready", port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            {{- toYaml $nodes.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: config, mountPath: /opt/kafka/config}
            {{- if $tlsSecret }}
            - {name: tls, mountPath: /mnt/tls, readOnly: true}
            {{- end }}
            {{- if $.Values.sasl.secretName }}
            - {name: users, mountPath: /mnt/users, readOnly: true}
            {{- end }}
      volumes:
        - {name: config, emptyDir: {}}
        {{- with $tlsSecret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            items: [{key: tls.key, path: tls.key}, {key: tls.crt, path: tls.crt}, {key: ca.crt, path: ca.crt}]
        {{- end }}
        {{- with $.Values.sasl.secretName }}
        - name: users
          secret: {secretName: {{ quote . }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $nodes.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $nodes.storage.size }}}
{{- end }}
