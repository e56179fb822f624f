{{/* The name with which those of all resources begin. Another name would start an empty cluster on new volumes. */}}
{{- define "millrace.name" -}}
{{- $release := .Release.Name }}
{{- $suffix := .Values.nameOverride | default .Chart.Name }}
{{- $long := ternary $release (print $release "-" $suffix) (contains $suffix $release) }}
{{- if .Values.fullnameOverride }}
  {{- .Values.fullnameOverride }}
{{- else if .Values.nameOverride }}
  {{- $long }}
{{- else if not (contains "/charts/" .Template.BasePath) }}
  {{- $release }}
{{- else if include "millrace.storedVoters" (list . $long) }}
  {{- $long }}
{{- else if include "millrace.storedVoters" (list . $release) }}
  {{- /* Up to 0.8.0, a dependency had the name of the release too. */}}
  {{- $release }}
{{- else }}
  {{- /* Argo CD cannot look anything up. Its releases of 0.8.0 have a clusterId, and could not have `enabled`. */}}
  {{- ternary $release $long (and (not (empty .Values.clusterId)) (not (hasKey .Values "enabled"))) }}
{{- end }}
{{- end }}

{{/* The voters of the cluster that was installed under a name, or nothing. Takes (list $ NAME). */}}
{{- define "millrace.storedVoters" -}}
{{- $map := lookup "v1" "ConfigMap" (first .).Release.Namespace (print (last .) "-cluster") }}
{{- dig "metadata" "annotations" "millrace/voters" "" $map }}
{{- end }}

{{/* The name under which this cluster was installed, if the values now give it another one. */}}
{{- define "millrace.formerName" -}}
{{- $former := "" }}
{{- if not (include "millrace.storedVoters" (list . (include "millrace.name" .))) }}
  {{- if and (not (contains "/charts/" .Template.BasePath)) (include "millrace.storedVoters" (list . .Release.Name)) }}
    {{- $former = .Release.Name }}
  {{- else if .Release.IsUpgrade }}
    {{- range (lookup "v1" "ConfigMap" .Release.Namespace "").items }}
      {{- $notes := .metadata.annotations | default dict }}
      {{- /* A parent may have this chart several times, under different aliases. */}}
      {{- $isOfChart := eq (get $notes "millrace/chart" | default $.Chart.Name) $.Chart.Name }}
      {{- if and (hasKey $notes "millrace/voters") (eq (get $notes "meta.helm.sh/release-name") $.Release.Name) $isOfChart }}
        {{- $former = trimSuffix "-cluster" .metadata.name }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $former }}
{{- end }}

{{/* The content of a resource's `metadata`. Takes a dict with root and name, and optionally app, labels and annotations. */}}
{{- define "millrace.metadata" -}}
{{- $own := dict "app.kubernetes.io/name" (.app | default (include "millrace.name" .root)) -}}
name: {{ quote .name }}
labels: {{ merge $own (.labels | default dict) (.root.Values.commonLabels | default dict) | toJson }}
{{- with merge dict (.annotations | default dict) (.root.Values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "millrace.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- coalesce .Values.serviceAccountName $account.name (and $account.create (include "millrace.name" .)) | default "" }}
{{- end }}
