{{- if .Values.tls.issuerRef }}
{{- $name := include "millrace.name" . }}
{{- $domain := print .Release.Namespace ".svc" }}
{{- $hosts := list }}
{{- range list $name (print $name "-bootstrap") (print $name "-nodes") }}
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
  {{- include "millrace.metadata" (dict "root" . "name" $name) | nindent 2 }}
spec:
  secretName: {{ include "millrace.tlsSecret" . | quote }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ quote $name }}
  # The default is 30 days, which is when MillraceCertificateExpiring begins to fire.
  renewBefore: 1080h0m0s
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames:
    {{- uniq $hosts | toYaml | nindent 4 }}
  {{- with $addresses }}
  ipAddresses: {{ uniq . | toJson }}
  {{- end }}
{{- end }}
