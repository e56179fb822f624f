{{- if .Values.monitoring.enabled }}
{{- $name := include "millrace.name" . }}
{{- $metadata := include "millrace.metadata" (dict "root" . "name" $name "labels" .Values.monitoring.labels) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- $metadata | nindent 2 }}
spec:
  selector:
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [{{ quote $name }}, {{ $name }}-controller]}
  endpoints:
    # Only the headless Services have this port, so each node is scraped once.
    - port: metrics
      {{- with include "millrace.metricsSecret" . }}
      authorization:
        credentials: {name: {{ quote . }}, key: token}
      {{- end }}
      # The alerts take a job for a cluster, and an instance for a node, whose address changes at each restart.
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ .Release.Namespace }}/{{ $name }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- $metadata | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yaml" | trim | nindent 2 }}
{{- end }}
