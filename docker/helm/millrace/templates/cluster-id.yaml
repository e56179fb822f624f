{{- $name := print (include "millrace.name" .) "-cluster" }}
{{- $stored := dig "data" "id" "" (lookup "v1" "ConfigMap" .Release.Namespace $name) }}
{{- if and $stored .Values.clusterId (ne $stored .Values.clusterId) }}
  {{- fail (printf "clusterId cannot change. The ConfigMap %s has the ID %s." $name $stored) }}
{{- end }}
# The volumes belong to this ID, so it outlasts the release as they do.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $annotations := dict "helm.sh/resource-policy" "keep" "millrace/chart" .Chart.Name "millrace/voters" (include "millrace.voters" .) }}
  {{- include "millrace.metadata" (dict "root" . "name" $name "annotations" $annotations) | nindent 2 }}
immutable: true
data:
  {{- /* The last character of a UUID in base64 holds only two bits. */}}
  id: {{ coalesce $stored .Values.clusterId (print (randAlphaNum 21) "A") | quote }}
