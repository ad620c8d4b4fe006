{{- if .Values.certManager.enabled }}
{{- $name := include "rookery.name" . }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
# Every client certificate of this authority is a cluster administrator.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $name }} CA
  secretName: {{ $name }}-ca
  duration: 87600h
  privateKey:
    rotationPolicy: Never # Nodes read the authority only at startup.
  issuerRef:
    name: {{ $name }}-self-signed
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
spec:
  ca:
    secretName: {{ $name }}-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-admin
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
spec:
  commonName: {{ $name }}-admin
  secretName: {{ $name }}-admin
  usages: [digital signature, client auth]
  issuerRef:
    name: {{ $name }}-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-tls
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
spec:
  commonName: {{ $name }}
  dnsNames: {{ include "rookery.dnsNames" . }}
  secretName: {{ $name }}-tls
  usages: [digital signature, server auth]
  issuerRef: {{ .Values.certManager.issuerRef | default (dict "name" (printf "%s-ca" $name)) | toJson }}
{{- else if .Values.certManager.issuerRef }}
{{- fail "certManager.issuerRef needs certManager.enabled" }}
{{- end }}
