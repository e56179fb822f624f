{{/* The values for the pods of a role, as JSON. Each of the role's replaces the one for all pods. Takes (list $ ROLE_VALUES). */}}
{{- define "millrace.podValues" -}}
{{- $pod := omit (first .).Values "brokers" "controllers" "properties" }}
{{- range $key, $value := last . }}
  {{- if $value }}{{ $_ := set $pod $key $value }}{{ end }}
{{- end }}
{{- toJson $pod }}
{{- end }}

{{/* The fields of a pod that decide where it runs. Takes (list POD_VALUES SELECTOR). */}}
{{- define "millrace.placement" -}}
{{- $pod := first . }}
{{- $selector := dict "matchLabels" (last .) }}
{{- $affinity := deepCopy ($pod.affinity | default dict) }}
{{- if or $pod.separateMachines (not $pod.topologySpreadConstraints) }}
  {{- $key := "requiredDuringSchedulingIgnoredDuringExecution" }}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
  {{- /* A strict spread would keep a pod from its local volume once a machine is added, and the scheduler ignores a soft one on machines without a zone. */}}
  {{- if not $pod.separateMachines }}
    {{- $key = "preferredDuringSchedulingIgnoredDuringExecution" }}
    {{- $term = dict "weight" 100 "podAffinityTerm" $term }}
  {{- end }}
  {{- $apart := $affinity.podAntiAffinity | default dict }}
  {{- $_ := set $apart $key (append (get $apart $key | default list) $term) }}
  {{- $_ := set $affinity "podAntiAffinity" $apart }}
{{- end }}
{{- with $affinity }}
affinity: {{ toJson . }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" "schedulerName" "runtimeClassName" }}
{{- with get $pod $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
topologySpreadConstraints:
  {{- range $pod.topologySpreadConstraints }}
  - {{ ternary . (merge (dict "labelSelector" $selector) .) (hasKey . "labelSelector") | toJson }}
  {{- else }}
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {{ toJson $selector }}
  {{- end }}
{{- end }}

{{- define "millrace.podSecurityContext" -}}
{{- $ids := list "runAsUser" "runAsGroup" "fsGroup" }}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* OpenShift assigns the IDs from the range of the namespace, and refuses a pod with others. */}}
{{- $isOpenShift := .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- range $key, $value := .Values.podSecurityContext }}
  {{- $isAssigned := and $isOpenShift (has $key $ids) (eq (toJson $value) "1000") }}
  {{- $context = ternary (omit $context $key) (set $context $key $value) (or $isAssigned (kindIs "invalid" $value)) }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{- define "millrace.containerSecurityContext" -}}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- range list .Values.securityContext .Values.containerSecurityContext }}
  {{- range $key, $value := . }}{{ $_ := set $context $key $value }}{{ end }}
{{- end }}
{{- toYaml $context }}
{{- end }}
