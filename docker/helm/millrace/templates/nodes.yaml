{{- $cluster := include "millrace.name" . }}
{{- $protocol := include "millrace.protocol" . }}
{{- $listener := include "millrace.listener" . }}
{{- $tlsSecret := include "millrace.tlsSecret" . }}
{{- $metricsSecret := include "millrace.metricsSecret" . }}
{{- $external := .Values.external }}
{{- $isCombined := not .Values.controllers.dedicated }}
{{- range $role := ternary (list "broker") (list "broker" "controller") $isCombined }}
{{- $isBroker := eq $role "broker" }}
{{- $nodes := ternary $.Values.brokers $.Values.controllers $isBroker }}
{{- $name := ternary $cluster (print $cluster "-controller") $isBroker }}
{{- $service := ternary (print $cluster "-nodes") $name $isBroker }}
{{- /* A StatefulSet's selector cannot change, so it keeps this one label. */}}
{{- $selector := dict "app.kubernetes.io/name" $name }}
{{- $pod := include "millrace.podValues" (list $ $nodes) | fromJson }}
{{- $isExternal := and $isBroker $external.type }}
{{- $hasCommandConfig := and $isBroker (ne $protocol "PLAINTEXT") }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "millrace.metadata" (dict "root" $ "name" $service "app" $name) | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, and while they wait until they may stop.
  publishNotReadyAddresses: true
  selector: {{ toJson $selector }}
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
  {{- include "millrace.metadata" (dict "root" $ "name" $name "app" $name) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson $selector }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "millrace.metadata" (dict "root" $ "name" $name "app" $name) | nindent 2 }}
spec:
  serviceName: {{ $service }}
  replicas: {{ $nodes.count }}
  {{- if not $isBroker }}
  ordinals: {start: 1000}
  {{- end }}
  # No node is ready before a majority of the controllers runs.
  podManagementPolicy: Parallel
  # The nodes pause by themselves. With minReadySeconds, Kubernetes 1.37 would delete all outdated pods at once if they
  # had been ready for less than that.
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge dict $selector ($pod.podLabels | default dict) ($pod.commonLabels | default dict) | toJson }}
      {{- with $pod.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      automountServiceAccountToken: {{ $pod.automountServiceAccountToken | default false }}
      # A service named kafka would add variables that look like configuration keys.
      enableServiceLinks: false
      # At SIGTERM a node waits until the cluster can do without it, hands its leaderships over, and flushes its logs.
      terminationGracePeriodSeconds: {{ int $.Values.terminationGracePeriodSeconds }}
      {{- with include "millrace.serviceAccount" $ }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- range $key := list "imagePullSecrets" "dnsConfig" "hostAliases" "initContainers" }}
      {{- with get $pod $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      securityContext:
        {{- include "millrace.podSecurityContext" $ | nindent 8 }}
      {{- include "millrace.placement" (list $pod $selector) | trim | nindent 6 }}
      containers:
        - name: millrace
          image: {{ quote $.Values.image }}
          {{- with $pod.imagePullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          command:
            - /bin/sh
            - -c
            - |
              {{- if $isCombined }}
              if [ "$KAFKA_NODE_ID" -lt {{ $.Values.controllers.count }} ]; then
                export KAFKA_PROCESS_ROLES=broker,controller KAFKA_LISTENERS="$KAFKA_LISTENERS,CONTROLLER://:9093"
              fi
              {{- end }}
              {{- if not (include "millrace.isGiven" (list $ "broker.rack")) }}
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
              {{- $.Files.Get "files/maintenance.sh" | trim | nindent 14 }}
              exec /etc/kafka/docker/run
          {{- with $pod.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          env:
            - name: CLUSTER_ID
              valueFrom:
                configMapKeyRef: {name: {{ $cluster }}-cluster, key: id}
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
            {{- if $metricsSecret }}
            - {name: MILLRACE_METRICS_TOKEN_FILE, value: /mnt/metrics/token}
            {{- end }}
            {{- if not (include "millrace.isGiven" (list $ "num.io.threads")) }}
            # Without this key a node has a thread for each core of the machine, however few the pod requests.
            - name: KAFKA_NUM_IO_THREADS
              valueFrom:
                resourceFieldRef: {resource: requests.cpu}
            {{- end }}
            {{- if not (include "millrace.isGiven" (list $ "millrace.machine")) }}
            - name: KAFKA_MILLRACE_MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            {{- end }}
            {{- include "millrace.properties" $ | trim | nindent 12 }}
            {{- with concat $.Values.env ($.Values.extraEnv | default list) }}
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
            {{- toYaml $nodes.resources | nindent 12 }}
          securityContext:
            {{- include "millrace.containerSecurityContext" $ | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: config, mountPath: /opt/kafka/config}
            - {name: maintenance, mountPath: /mnt/maintenance, readOnly: true}
            {{- if $tlsSecret }}
            - {name: tls, mountPath: /mnt/tls, readOnly: true}
            {{- end }}
            {{- if $.Values.sasl.secretName }}
            - {name: users, mountPath: /mnt/users, readOnly: true}
            {{- end }}
            {{- if $metricsSecret }}
            - {name: metrics-token, mountPath: /mnt/metrics, readOnly: true}
            {{- end }}
            {{- range $pod.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range concat ($pod.extraContainers | default list) ($pod.sidecars | default list) }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - {name: config, emptyDir: {}}
        - name: maintenance
          configMap: {name: {{ $cluster }}-maintenance, optional: true}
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
        {{- with $metricsSecret }}
        - name: metrics-token
          secret: {secretName: {{ quote . }}, items: [{key: token, path: token}]}
        {{- end }}
        {{- range $pod.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    # Kubernetes adds the first two fields, and without them Argo CD would see a difference for ever.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $nodes.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $nodes.storage.size }}}
{{- end }}
