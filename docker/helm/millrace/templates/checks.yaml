{{- /* The checks that values.schema.json cannot make, or could not explain. */}}
{{- $name := .Release.Name }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$" $name) }}
  {{- fail "The release's name becomes a host name: start it with a letter, and use at most 40 letters, digits and dashes." }}
{{- end }}
{{- with .Values }}
  {{- if and (not .controllers.dedicated) (lt (int .brokers.count) (int .controllers.count)) }}
    {{- fail "brokers.count is below controllers.count, but the first brokers are the controllers. For a single node, set both to 1." }}
  {{- end }}
  {{- if ne (empty .external.type) (empty .external.host) }}
    {{- fail "Outside clients need both external.type and external.host." }}
  {{- end }}
  {{- if and (eq .external.type "LoadBalancer") (not (contains "{id}" .external.host)) }}
    {{- fail "Each broker has its own load balancer, so external.host needs {id}, as in kafka-{id}.example.com." }}
  {{- end }}
{{- end }}
{{- $own := list "node.id" "broker.id" "process.roles" "log.dir" "log.dirs" "metadata.log.dir" "millrace.metrics.listener" }}
{{- $own = concat $own (list "listeners" "advertised.listeners" "listener.security.protocol.map") }}
{{- $own = concat $own (list "inter.broker.listener.name" "security.inter.broker.protocol" "controller.listener.names") }}
{{- range concat $own (list "controller.quorum.voters" "controller.quorum.bootstrap.servers") }}
  {{- if or (hasKey $.Values.properties .) (include "millrace.isInEnv" (list $ .)) }}
    {{- fail (printf "The chart determines %s. Remove it from properties and env." .) }}
  {{- end }}
{{- end }}
{{- /* Other voters would form a second quorum, which knows none of the topics. */}}
{{- /* The ConfigMap outlasts an uninstallation, as the volumes do. A cluster from the manifest has only its StatefulSet. */}}
{{- $voters := dig "metadata" "annotations" "millrace/voters" "" (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-cluster")) }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- range (first .spec.template.spec.containers).env }}
    {{- if eq .name "KAFKA_CONTROLLER_QUORUM_VOTERS" }}{{ $voters = .value }}{{ end }}
  {{- end }}
{{- end }}
{{- if and $voters (ne $voters (include "millrace.voters" .)) }}
  {{- fail (printf "controllers.count and controllers.dedicated cannot change. The cluster's voters are %s. For a new cluster, uninstall this one, and delete its volumes and the ConfigMap %s-cluster." $voters $name) }}
{{- end }}
