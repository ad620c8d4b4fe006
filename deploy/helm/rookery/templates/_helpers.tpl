{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "rookery.name" -}}
{{- $name := ternary .Release.Name (printf "%s-rookery" .Release.Name) (contains "rookery" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (printf "%s must start with a letter, and have at most 52 characters and no dot: choose another release name" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "rookery.selector" -}}
app.kubernetes.io/name: rookery
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "rookery.labels" -}}
{{ include "rookery.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* The DNS name of the Service for clients. */}}
{{- define "rookery.host" -}}
{{ include "rookery.name" . }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* The DNS domain in which each pod has its name. */}}
{{- define "rookery.podDomain" -}}
{{ include "rookery.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The names in the server certificate, as JSON. "localhost" is for kubectl port-forward. */}}
{{- define "rookery.dnsNames" -}}
{{- $host := include "rookery.host" . -}}
{{- $service := list (include "rookery.name" .) (trimSuffix ".svc" $host) $host (printf "%s.%s" $host .Values.clusterDomain) -}}
{{- concat $service (list (printf "*.%s" (include "rookery.podDomain" .)) "localhost") .Values.tls.extraNames | toJson -}}
{{- end -}}

{{- define "rookery.tokenSecret" -}}
{{ .Values.serviceMonitor.existingSecret | default (printf "%s-monitoring" (include "rookery.name" .)) }}
{{- end -}}

{{/* The settings of a node, as JSON. The chart's own settings cannot be overridden. */}}
{{- define "rookery.settings" -}}
{{- $domain := include "rookery.podDomain" . -}}
{{- $seeds := list -}}
{{- range until (int .Values.replicas) -}}
{{- $seeds = append $seeds (printf "https://%s-%d.%s:8080" (include "rookery.name" $) . $domain) -}}
{{- end -}}
{{- $own := dict
  "ServerUrl" "https://0.0.0.0:8080"
  "PublicServerUrl" (printf "https://$(POD_NAME).%s:8080" $domain)
  "DataDir" "/var/lib/rookery"
  "Cluster.Seeds" (join ";" $seeds)
  "Cluster.SecretFile" "/etc/rookery/cluster/secret"
  "Security.AllowGroupAccess" "true"
  "Security.Certificate.Path" "/etc/rookery/tls/tls.crt"
  "Security.Certificate.KeyPath" "/etc/rookery/tls/tls.key"
  "Security.WellKnownIssuers.Admin" "/etc/rookery/admin/ca.crt"
-}}
{{- if .Values.serviceMonitor.enabled -}}
{{- $_ := set $own "Monitoring.TokenFile" "/etc/rookery/monitoring/token" -}}
{{- end -}}
{{- $reserved := keys $own | join " " | lower | splitList " " -}}
{{- range $key, $value := .Values.settings -}}
{{- if has (lower $key) $reserved -}}
{{- fail (printf "the chart sets %s itself: remove it from settings" $key) -}}
{{- end -}}
{{- /* toJson prints large numbers without an exponent. */ -}}
{{- $_ := set $own $key (ternary $value (toJson $value) (kindIs "string" $value)) -}}
{{- end -}}
{{- toJson $own -}}
{{- end -}}

{{/*
Fails if an upgrade could stop the majority of the nodes. With the policy Parallel, the controller restarts
a pod although one with a lower number is unready, and it removes surplus pods all at once.
*/}}
{{- define "rookery.checkUpgrade" -}}
{{- $name := include "rookery.name" . -}}
{{- $current := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int -}}
{{- $wanted := int .Values.replicas -}}
{{- if and (lt $wanted $current) (ne $wanted (int .Values.confirmReplicas)) -}}
{{- fail (printf "this would lower replicas from %d to %d: first remove the nodes of the last pods from the cluster, and then set confirmReplicas=%d" $current $wanted $wanted) -}}
{{- end -}}
{{- range until (min $current $wanted | int) -}}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) -}}
{{- $isReady := false -}}
{{- range dig "status" "conditions" (list) $pod -}}
{{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp)) -}}
{{- end -}}
{{- if not (or $isReady $.Values.allowUnreadyPods) -}}
{{- fail (printf "the pod %s-%d is not ready, so restarting another one could stop the cluster: repair it first, or set allowUnreadyPods=true" $name .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
