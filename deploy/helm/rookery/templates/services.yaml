{{- $name := include "rookery.name" . }}
# Clients start here, and reach a ready node.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
spec:
  selector: {{- include "rookery.selector" . | nindent 4 }}
  ports:
    - {name: https, port: 8080, targetPort: https}
---
# Gives each pod its DNS name. Nodes must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "rookery.selector" . | nindent 4 }}
  ports:
    - {name: https, port: 8080, targetPort: https}
