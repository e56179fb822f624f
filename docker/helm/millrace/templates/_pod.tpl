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
{{- if $pod.separateMachines }}
  {{- $key := "requiredDuringSchedulingIgnoredDuringExecution" }}
  {{- $apart := $affinity.podAntiAffinity | default dict }}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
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
  - topologyKey: kubernetes.io/hostname
    maxSkew: 1
    whenUnsatisfiable: DoNotSchedule
    # Otherwise a tainted machine counts as one with 0 pods, and no other machine may get a second pod.
    nodeTaintsPolicy: Honor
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
