# A pod that runs one command on the volume of a stopped node. See docs/operate/kubernetes.md.
# Set the image, the arguments and the claim. An encrypted database also needs its master key.
apiVersion: v1
kind: Pod
metadata:
  name: rookery-maintenance
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: rookery
      image: rookery:latest
      args: [check, /var/lib/rookery]
      env:
        - {name: ROOKERY_Security_AllowGroupAccess, value: "true"}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop: [ALL]
      volumeMounts:
        - {name: data, mountPath: /var/lib/rookery}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-rookery-0}
