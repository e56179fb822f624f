{{- with .Values.maintenance }}
# The pods mount this list, so a change of it restarts none of them.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "millrace.metadata" (dict "root" $ "name" (print (include "millrace.name" $) "-maintenance")) | nindent 2 }}
data:
  {{- range . }}
  "{{ int . }}": ""
  {{- end }}
{{- end }}
