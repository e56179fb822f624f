{{- /* The checks that values.schema.json cannot make, or could not explain. */}}
{{- $name := include "millrace.name" . }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$" $name) }}
  {{- fail (printf "The name %s becomes a host name: start it with a letter, and use at most 40 letters, digits and dashes. Rename the release, or set fullnameOverride." $name) }}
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
  {{- if and (ne .external.type "LoadBalancer") (or .external.loadBalancerSourceRanges .external.loadBalancerClass) }}
    {{- fail "external.loadBalancerSourceRanges and external.loadBalancerClass need external.type=LoadBalancer." }}
  {{- end }}
  {{- range list .commonLabels .podLabels .brokers.podLabels .controllers.podLabels }}
    {{- if hasKey (. | default dict) "app.kubernetes.io/name" }}
      {{- fail "The label app.kubernetes.io/name selects the pods, and cannot change. Remove it from commonLabels and podLabels." }}
    {{- end }}
  {{- end }}
  {{- $ids := until (int .brokers.count) }}
  {{- if .controllers.dedicated }}{{ $ids = concat $ids (untilStep 1000 (add 1000 .controllers.count | int) 1) }}{{ end }}
  {{- range .maintenance }}
    {{- if not (has (int .) $ids) }}{{ fail (printf "maintenance names node %d, which the cluster does not have." (int .)) }}{{ end }}
  {{- end }}
{{- end }}
{{- if and .Values.external.type (not .Values.sasl.secretName) (not .Values.external.allowAnonymous) }}
  {{- $key := "listener.name.external.ssl.client.auth" }}
  {{- if not (include "millrace.isGiven" (list . $key)) }}{{ $key = "ssl.client.auth" }}{{ end }}
  {{- if not (and (include "millrace.tlsSecret" .) (eq (include "millrace.givenText" (list . $key)) "required")) }}
    {{- fail "Anyone who reaches the external listener could read and delete all records. Set sasl.secretName, or tls with the property ssl.client.auth=required. If only trusted clients can reach it, set external.allowAnonymous=true." }}
  {{- end }}
{{- end }}
{{- with include "millrace.formerName" . }}
  {{- fail (printf "This cluster is called %[1]s, and as %[2]s it would start on empty volumes. Set fullnameOverride=%[1]s. For a new cluster, uninstall this one, and delete its volumes and the ConfigMap %[1]s-cluster." . $name) }}
{{- end }}
{{- $own := list "node.id" "broker.id" "process.roles" "log.dir" "log.dirs" "metadata.log.dir" "millrace.metrics.listener" }}
{{- $own = concat $own (list "listeners" "advertised.listeners" "listener.security.protocol.map") }}
{{- $own = concat $own (list "inter.broker.listener.name" "security.inter.broker.protocol" "controller.listener.names") }}
{{- range concat $own (list "controller.quorum.voters" "controller.quorum.bootstrap.servers") }}
  {{- if include "millrace.isGiven" (list $ .) }}
    {{- fail (printf "The chart determines %s. Remove it from properties and env." .) }}
  {{- end }}
{{- end }}
{{- /* Other voters would form a second quorum, which knows none of the topics. */}}
{{- /* The ConfigMap outlasts an uninstallation, as the volumes do. A cluster from the manifest has only its StatefulSet. */}}
{{- $voters := include "millrace.storedVoters" (list . $name) }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- range (first .spec.template.spec.containers).env }}
    {{- if eq .name "KAFKA_CONTROLLER_QUORUM_VOTERS" }}{{ $voters = .value }}{{ end }}
  {{- end }}
{{- end }}
{{- if and $voters (ne $voters (include "millrace.voters" .)) }}
  {{- fail (printf "controllers.count and controllers.dedicated cannot change. The cluster's voters are %s. For a new cluster, uninstall this one, and delete its volumes and the ConfigMap %s-cluster." $voters $name) }}
{{- end }}
