# The manual for this chart is docs/operate/kubernetes.md.

# The number of nodes. Remove a node from the cluster before you lower it, and repeat the lower
# number in confirmReplicas.
replicas: 3
confirmReplicas: 0

# Upgrade although a pod is not ready. Restarting another pod can then stop the cluster.
allowUnreadyPods: false

# The image that "make image" builds, in a registry that Kubernetes can reach.
image:
  repository: rookery
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# Server settings by key, such as "Logs.Format: json". They are visible in the pod's environment.
settings: {}
# Settings whose values are in Secrets, such as "Monitoring.Snmp.Community: {name: snmp, key: community}".
secretSettings: {}

# The volume of each node. A later change needs the steps in the manual.
storage:
  size: 10Gi
  className: ""

backups:
  # A ReadWriteMany claim for backups to folders. Without it, use S3, Azure or SFTP.
  existingClaim: ""

# The server sizes its caches by the memory limit.
resources:
  requests:
    cpu: 500m
    memory: 2Gi
  limits:
    memory: 2Gi

clusterSecret:
  # A Secret with the key "secret", from "rookery cluster secret FILE". Default: a generated one.
  existingSecret: ""

tls:
  # More DNS names for the server certificate. An upgrade applies a change, and clients keep trusting it.
  extraNames: []

certManager:
  # Let cert-manager issue and renew the certificates of the server and the administrator.
  enabled: false
  # The issuer of the server certificate, such as {name: company, kind: ClusterIssuer}.
  # Default: an authority of this release, which always issues the administrator's certificate.
  issuerRef: {}

serviceMonitor:
  # Create a ServiceMonitor for the Prometheus Operator.
  enabled: false
  interval: 15s
  labels: {}
  # A Secret with the key "token", for Monitoring.TokenFile. Default: a generated one.
  existingSecret: ""

# "required" puts each node on its own machine. "preferred" also works with fewer machines.
antiAffinity: preferred
# "required" or "preferred" spreads the nodes evenly over the zones.
zoneSpread: ""
# The user and group of the server and its files.
userID: 65532
clusterDomain: cluster.local
nodeSelector: {}
tolerations: []
podAnnotations: {}

# For files that settings refer to, such as a master key.
extraVolumes: []
extraVolumeMounts: []
