{{- if .Values.tls.issuerRef }}
{{- $name := .Release.Name }}
{{- $domain := print .Release.Namespace ".svc" }}
{{- $hosts := list }}
{{- range list $name (print $name "-bootstrap") }}
  {{- $hosts = concat $hosts (list . (print . "." $.Release.Namespace) (print . "." $domain) (print . "." $domain ".cluster.local")) }}
{{- end }}
{{- $hosts = append $hosts (printf "*.%s-nodes.%s" $name $domain) }}
{{- if .Values.controllers.dedicated }}
  {{- $hosts = append $hosts (printf "*.%s-controller.%s" $name $domain) }}
{{- end }}
{{- $addresses := list }}
{{- range $id := until (ternary 0 (int .Values.brokers.count) (empty .Values.external.type)) }}
  {{- $host := replace "{id}" (toString $id) $.Values.external.host }}
  {{- if regexMatch "^[0-9.]+$" $host }}
    {{- $addresses = append $addresses $host }}
  {{- else }}
    {{- $hosts = append $hosts $host }}
  {{- end }}
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ quote $name }}
  labels: {app.kubernetes.io/name: {{ quote $name }}}
spec:
  secretName: {{ include "millrace.tlsSecret" . | quote }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ quote $name }}
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames:
    {{- uniq $hosts | toYaml | nindent 4 }}
  {{- with $addresses }}
  ipAddresses: {{ uniq . | toJson }}
  {{- end }}
{{- end }}
