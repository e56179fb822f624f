{{- $name := quote .Release.Name }}
# This Service has the ready brokers. The console, the schema registry and the REST proxy are on port 8081.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $name }}}
spec:
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
    - {name: http, port: 8081, targetPort: http}
---
# Kafka clients begin here. A broker serves them before it is ready, while its replicas catch up.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-bootstrap
  labels: {app.kubernetes.io/name: {{ $name }}}
spec:
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
{{- $external := .Values.external }}
{{- range $id := until (ternary 0 (int .Values.brokers.count) (empty $external.type)) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $id }}-external
  labels: {app.kubernetes.io/name: {{ $name }}}
  annotations: {{ toJson $external.annotations | replace "{id}" (toString $id) }}
spec:
  type: {{ $external.type }}
  # A broker may lead partitions before it is ready.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $id }}}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $id }}
      {{- end }}
{{- end }}
