{{- $name := include "millrace.metricsSecret" . }}
{{- if and $name (not .Values.monitoring.secretName) }}
{{- $stored := dig "data" "token" "" (lookup "v1" "Secret" .Release.Namespace $name) | b64dec }}
# Metrics have the names of topics and groups, so in a secured cluster only those who can read this Secret get them.
apiVersion: v1
kind: Secret
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" $name) | nindent 2 }}
stringData:
  token: {{ $stored | default (randAlphaNum 40) | quote }}
{{- end }}
