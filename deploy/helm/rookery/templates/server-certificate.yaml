{{- /*
The authority has its own Secret, which no pod mounts. An upgrade signs the server certificate again if its
names have changed or it is 90 days old. It lasts less than the 825 days that Apple's systems accept.

A certificate without the chart's annotations has another authority. It is kept, and the new authority is
added to its ca.crt, so that clients can trust both before it is replaced.
*/ -}}
{{- if not .Values.certManager.enabled }}
{{- $name := include "rookery.name" . }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace (print $name "-authority") }}
{{- $ca := "" }}
{{- if $stored }}
{{- $ca = buildCustomCert (index $stored.data "tls.crt") (index $stored.data "tls.key") }}
{{- else }}
{{- $ca = genCA (print $name " CA") 3650 }}
{{- end }}

{{- $existing := lookup "v1" "Secret" .Release.Namespace (print $name "-tls") }}
{{- $data := $existing.data }}
{{- $signed := pick (dig "metadata" "annotations" (dict) $existing) "rookery/names" "rookery/signed-at" }}
{{- $names := include "rookery.dnsNames" . }}
{{- $caCert := $ca.Cert | b64enc }}
{{- if and $existing (or (not $signed) (ne (get $data "ca.crt") $caCert)) }}
  {{- $der := regexReplaceAll `(?s)-----END.*|-----BEGIN[A-Z ]*-----|\s` (get $data "tls.crt" | b64dec) "" | b64dec }}
  {{- range .Values.tls.extraNames }}
    {{- if not (contains (printf "%c%s" (len .) .) $der) }}
      {{- fail (printf "the chart cannot add %s, because it lacks the key of the certificate's authority: upgrade without the name, give all clients the ca.crt of the Secret %s-tls, delete that Secret, and upgrade again" . $name) }}
    {{- end }}
  {{- end }}
  {{- $trusted := get $data "ca.crt" | b64dec }}
  {{- if not (contains $ca.Cert $trusted) }}
    {{- $_ := set $data "ca.crt" (print (trim $trusted) "\n" $ca.Cert | b64enc) }}
  {{- end }}
{{- else if or (ne (get $signed "rookery/names") $names) (gt (sub (unixEpoch now) (get $signed "rookery/signed-at")) (mul 90 86400)) }}
  {{- $pair := genSignedCert (print $name "-tls") nil (fromJsonArray $names) 820 $ca }}
  {{- $data = dict "ca.crt" $caCert "tls.crt" (b64enc $pair.Cert) "tls.key" (b64enc $pair.Key) }}
  {{- $signed = dict "rookery/names" $names "rookery/signed-at" (unixEpoch now) }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-authority
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
type: kubernetes.io/tls
data:
  tls.crt: {{ $caCert }}
  tls.key: {{ $ca.Key | b64enc }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-tls
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
  annotations: {{- set $signed "helm.sh/resource-policy" "keep" | toYaml | nindent 4 }}
type: kubernetes.io/tls
data: {{- toYaml $data | nindent 2 }}
{{- end }}
