{{- /*
Each Secret is generated once. An upgrade copies it from Kubernetes, and an uninstall keeps it, like
the volumes. The administrator's certificate has its own authority, whose key is discarded.
*/ -}}
{{- $purposes := list }}
{{- if not .Values.clusterSecret.existingSecret }}
{{- $purposes = append $purposes "cluster" }}
{{- end }}
{{- if not .Values.certManager.enabled }}
{{- $purposes = append $purposes "admin" }}
{{- end }}
{{- if and .Values.serviceMonitor.enabled (not .Values.serviceMonitor.existingSecret) }}
{{- $purposes = append $purposes "monitoring" }}
{{- end }}
{{- range $purpose := $purposes }}
{{- $name := printf "%s-%s" (include "rookery.name" $) $purpose }}
{{- $existing := lookup "v1" "Secret" $.Release.Namespace $name }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "rookery.labels" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
type: {{ ternary "kubernetes.io/tls" "Opaque" (eq $purpose "admin") }}
data:
  {{- if $existing }}
  {{- toYaml $existing.data | nindent 2 }}
  {{- else if eq $purpose "cluster" }}
  secret: {{ randAlphaNum 64 | b64enc }}
  {{- else if eq $purpose "monitoring" }}
  token: {{ randAlphaNum 64 | b64enc }}
  {{- else }}
  {{- $ca := genCA (printf "%s CA" $name) 3650 }}
  {{- $pair := genSignedCert $name nil nil 3650 $ca }}
  ca.crt: {{ $ca.Cert | b64enc }}
  tls.crt: {{ $pair.Cert | b64enc }}
  tls.key: {{ $pair.Key | b64enc }}
  {{- end }}
{{- end }}
