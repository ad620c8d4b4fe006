{{- $name := include "rookery.name" . }}
{{- include "rookery.checkUpgrade" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rookery.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # The first pod founds the cluster only when all others run.
  selector:
    matchLabels: {{- include "rookery.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "rookery.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # The server would read variables such as ROOKERY_PORT as settings.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        {{- $user := .Values.userID | default 65532 | int }}
        runAsUser: {{ $user }}
        runAsGroup: {{ $user }}
        fsGroup: {{ $user }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.zoneSpread }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq . "required") }}
          labelSelector:
            matchLabels: {{- include "rookery.selector" $ | nindent 14 }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "rookery.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "rookery.selector" . | nindent 20 }}
          {{- end }}
      containers:
        - name: rookery
          image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- range $key, $value := include "rookery.settings" . | fromJson }}
            - name: ROOKERY_{{ replace "." "_" $key }}
              value: {{ quote $value }}
            {{- end }}
            {{- range $key, $source := .Values.secretSettings }}
            {{- if has (lower $key) (include "rookery.settings" $ | lower | fromJson | keys) }}
            {{- fail (printf "%s is already set: remove it from secretSettings" $key) }}
            {{- end }}
            - name: ROOKERY_{{ replace "." "_" $key }}
              valueFrom:
                secretKeyRef: {{ toJson $source }}
            {{- end }}
          ports:
            - {name: https, containerPort: 8080}
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/rookery}
            {{- /* Without a claim, a backup to a folder must fail, not vanish with the pod. */}}
            - {name: backups, mountPath: /var/lib/rookery-backups, readOnly: {{ empty .Values.backups.existingClaim }}}
            - {name: tmp, mountPath: /tmp}
            - {name: cluster, mountPath: /etc/rookery/cluster, readOnly: true}
            - {name: tls, mountPath: /etc/rookery/tls, readOnly: true}
            - {name: admin, mountPath: /etc/rookery/admin, readOnly: true}
            {{- if .Values.serviceMonitor.enabled }}
            - {name: monitoring, mountPath: /etc/rookery/monitoring, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: backups
          {{- with .Values.backups.existingClaim }}
          persistentVolumeClaim:
            claimName: {{ quote . }}
          {{- else }}
          emptyDir: {}
          {{- end }}
        - name: tmp
          emptyDir: {}
        - name: cluster
          secret:
            secretName: {{ .Values.clusterSecret.existingSecret | default (printf "%s-cluster" $name) | quote }}
            defaultMode: 0440
        - name: tls
          secret:
            secretName: {{ $name }}-tls
            defaultMode: 0440
        - name: admin
          secret:
            secretName: {{ $name }}-admin
            items: # The administrator's key stays out of the pods.
              - {key: ca.crt, path: ca.crt}
        {{- if .Values.serviceMonitor.enabled }}
        - name: monitoring
          secret:
            secretName: {{ include "rookery.tokenSecret" . | quote }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
