{{- $name := include "millrace.name" . }}
{{- $service := .Values.service | default dict }}
# This Service has the ready brokers. The console, the schema registry and the REST proxy are on port 8081.
apiVersion: v1
kind: Service
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" $name "annotations" $service.annotations) | nindent 2 }}
spec:
  selector: {app.kubernetes.io/name: {{ quote $name }}}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
    - {name: http, port: 8081, targetPort: http}
---
# Kafka clients begin here. Only readiness keeps them from the pod of a dead machine.
apiVersion: v1
kind: Service
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" (print $name "-bootstrap") "annotations" $service.annotations) | nindent 2 }}
spec:
  publishNotReadyAddresses: {{ $service.publishNotReadyAddresses | default false }}
  selector: {app.kubernetes.io/name: {{ quote $name }}}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
{{- $external := .Values.external }}
{{- range $id := until (ternary 0 (int .Values.brokers.count) (empty $external.type)) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- $annotations := toJson $external.annotations | replace "{id}" (toString $id) | fromJson }}
  {{- include "millrace.metadata" (dict "root" $ "name" (printf "%s-%d-external" $name $id) "annotations" $annotations) | nindent 2 }}
spec:
  type: {{ $external.type }}
  {{- range $key := list "loadBalancerSourceRanges" "loadBalancerClass" "externalTrafficPolicy" }}
  {{- with get $external $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  # A broker may lead partitions before it is ready.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $id }}
      {{- end }}
{{- end }}
