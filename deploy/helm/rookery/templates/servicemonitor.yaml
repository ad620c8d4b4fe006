{{- if .Values.serviceMonitor.enabled }}
{{- $name := include "rookery.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "rookery.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: https
      scheme: https
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        credentials:
          name: {{ include "rookery.tokenSecret" . | quote }}
          key: token
      tlsConfig:
        serverName: {{ include "rookery.host" . }}
        ca:
          secret:
            name: {{ $name }}-tls
            key: ca.crt
{{- end }}
