{{- $account := .Values.serviceAccount | default dict }}
{{- if $account.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" (include "millrace.serviceAccount" .) "annotations" $account.annotations) | nindent 2 }}
{{- end }}
