{{/* The security protocol of all listeners. */}}
{{- define "millrace.protocol" -}}
{{ if .Values.sasl.secretName }}SASL_{{ end }}{{ ternary "PLAINTEXT" "SSL" (empty (include "millrace.tlsSecret" .)) }}
{{- end }}

{{/* Empty without TLS. */}}
{{- define "millrace.tlsSecret" -}}
{{ .Values.tls.secretName | default (ternary "" (print (include "millrace.name" .) "-tls") (empty .Values.tls.issuerRef)) }}
{{- end }}

{{/* The Secret with the token for metrics. Empty if they need none. */}}
{{- define "millrace.metricsSecret" -}}
{{- if .Values.monitoring.secretName }}
  {{- .Values.monitoring.secretName }}
{{- else if and (ne (include "millrace.protocol" .) "PLAINTEXT") (not .Values.monitoring.allowAnonymous) }}
  {{- include "millrace.name" . }}-metrics
{{- end }}
{{- end }}

{{/* The listener for clients in Kubernetes and for other brokers. All brokers must agree on its name during an update. */}}
{{- define "millrace.listener" -}}
{{ ternary "PLAINTEXT" "INTERNAL" (eq (include "millrace.protocol" .) "PLAINTEXT") }}
{{- end }}

{{/* The IDs of dedicated controllers start at 1000, above those of all brokers. */}}
{{- define "millrace.voters" -}}
{{- $name := include "millrace.name" . }}
{{- range $index := until (int .Values.controllers.count) }}
  {{- if $index }},{{ end }}
  {{- if $.Values.controllers.dedicated }}
    {{- $id := add 1000 $index }}
    {{- $id }}@{{ $name }}-controller-{{ $id }}.{{ $name }}-controller.$(NAMESPACE).svc:9093
  {{- else }}
    {{- $index }}@{{ $name }}-{{ $index }}.$(DOMAIN):9093
  {{- end }}
{{- end }}
{{- end }}

{{/* The properties of the commands in a pod of a secured cluster. */}}
{{- define "millrace.adminProperties" -}}
security.protocol={{ include "millrace.protocol" . }}
{{- if include "millrace.tlsSecret" . }}
ssl.truststore.type=PEM
ssl.truststore.location=/mnt/tls/ca.crt
ssl.keystore.type=PEM
ssl.keystore.location=/opt/kafka/config/keystore.pem
{{- end }}
{{- if .Values.sasl.secretName }}
config.providers=chart
config.providers.chart.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
sasl.mechanism=PLAIN
sasl.jaas.config=${chart:/opt/kafka/config:admin.jaas}
{{- end }}
{{- end }}

{{/* The variable for a property's key. */}}
{{- define "millrace.variable" -}}
KAFKA_{{ . | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
{{- end }}

{{/* Not empty if `env` sets a property. Server-side apply refuses a variable that occurs twice. Takes (list $ KEY). */}}
{{- define "millrace.isInEnv" -}}
{{- $variable := include "millrace.variable" (last .) }}
{{- $values := (first .).Values }}
{{- range concat $values.env ($values.extraEnv | default list) }}{{ if eq .name $variable }}true{{ end }}{{ end }}
{{- end }}

{{/* Not empty if `properties` or `env` sets a property. Takes (list $ KEY). */}}
{{- define "millrace.isGiven" -}}
{{ if hasKey (first .).Values.properties (last .) }}true{{ else }}{{ include "millrace.isInEnv" . }}{{ end }}
{{- end }}

{{/* The text that `env` or else `properties` gives a property. Empty if it is from a Secret. Takes (list $ KEY). */}}
{{- define "millrace.givenText" -}}
{{- $variable := include "millrace.variable" (last .) }}
{{- $values := (first .).Values }}
{{- $text := get $values.properties (last .) }}
{{- range concat $values.env ($values.extraEnv | default list) }}{{ if eq .name $variable }}{{ $text = .value | default "" }}{{ end }}{{ end }}
{{- $text }}
{{- end }}

{{/* The variables for the chart's default properties and the user's, which override them. */}}
{{- define "millrace.properties" -}}
{{- $all := dict }}
{{- /* Controllers wait only for brokers that are voters, so a topic could be created before the others have registered. */}}
{{- $replicas := min 3 .Values.brokers.count }}
{{- if and (gt $replicas 1) (or .Values.controllers.dedicated (lt (int .Values.controllers.count) $replicas)) }}
  {{- $_ := set $all "default.replication.factor" $replicas }}
{{- end }}
{{- $hosts := "%[1]s,%[1]s.$(NAMESPACE),%[1]s.$(NAMESPACE).svc,%[1]s.$(NAMESPACE).svc.cluster.local" }}
{{- $_ := set $all "millrace.http.allowed.hosts" (printf $hosts (include "millrace.name" .)) }}
{{- /* The ordinary shutdown follows the wait, and gets a minute of the grace period, or half of a short one. */}}
{{- $grace := int .Values.terminationGracePeriodSeconds }}
{{- $_ := set $all "millrace.safe.shutdown.timeout.ms" (max (mul (sub $grace 60) 1000) (mul $grace 500)) }}
{{- $_ := set $all "millrace.safe.shutdown.pause.ms" (mul .Values.minReadySeconds 1000) }}
{{- if include "millrace.metricsSecret" . }}
  {{- $_ := set $all "millrace.metrics.token.file" "/mnt/metrics/token" }}
{{- end }}
{{- if include "millrace.tlsSecret" . }}
  {{- $_ := set $all "ssl.keystore.type" "PEM" }}
  {{- $_ := set $all "ssl.keystore.location" "/opt/kafka/config/keystore.pem" }}
  {{- $_ := set $all "ssl.truststore.type" "PEM" }}
  {{- $_ := set $all "ssl.truststore.location" "/mnt/tls/ca.crt" }}
  {{- /* A scale-out adds outside names to the certificate. */}}
  {{- $_ := set $all "ssl.allow.san.changes" true }}
  {{- /* Without SASL the gateway stays closed, because it would bypass client certificates. */}}
  {{- if .Values.sasl.secretName }}
    {{- $_ := set $all "millrace.http.listeners" "https://0.0.0.0:8081" }}
  {{- end }}
{{- end }}
{{- if .Values.sasl.secretName }}
  {{- $plain := "${chart:/opt/kafka/config:node.jaas}" }}
  {{- $scram := "org.apache.kafka.common.security.scram.ScramLoginModule required;" }}
  {{- $_ := set $all "config.providers" "chart" }}
  {{- $_ := set $all "config.providers.chart.class" "org.apache.kafka.common.config.provider.DirectoryConfigProvider" }}
  {{- $_ := set $all "sasl.enabled.mechanisms" "SCRAM-SHA-512,PLAIN" }}
  {{- $_ := set $all "sasl.mechanism.inter.broker.protocol" "PLAIN" }}
  {{- $_ := set $all "sasl.mechanism.controller.protocol" "PLAIN" }}
  {{- range compact (list "controller" "internal" (and .Values.external.type "external")) }}
    {{- $_ := set $all (printf "listener.name.%s.plain.sasl.jaas.config" .) $plain }}
    {{- $_ := set $all (printf "listener.name.%s.scram-sha-512.sasl.jaas.config" .) $scram }}
  {{- end }}
  {{- $_ := set $all "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer" }}
  {{- $_ := set $all "super.users" "User:node;User:admin" }}
  {{- $_ := set $all "millrace.schema.subject.acls.enable" true }}
{{- end }}
{{- /* The cluster needs the chart's entries in these lists, so the user's are appended. */}}
{{- $separators := dict "super.users" ";" "config.providers" "," "millrace.http.allowed.hosts" "," }}
{{- range $key, $value := .Values.properties }}
  {{- /* A variable becomes a line of a properties file as it is, after Kubernetes has expanded $(NAME) and $$. */}}
  {{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
  {{- $text = $text | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" | replace "$" "$$" }}
  {{- if and (hasKey $separators $key) (hasKey $all $key) }}
    {{- $text = compact (list (get $all $key) $text) | join (get $separators $key) }}
  {{- end }}
  {{- $_ := set $all $key $text }}
{{- end }}
{{- range $key, $value := $all }}
{{- if not (include "millrace.isInEnv" (list $ $key)) }}
- name: {{ include "millrace.variable" $key }}
  value: {{ quote $value }}
{{- end }}
{{- end }}
{{- end }}
