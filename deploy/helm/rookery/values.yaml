# The manual for this chart is docs/operate/kubernetes.md.

# The number of nodes. Remove a node from the cluster before you lower it.
replicas: 3

# The image that "make image" builds, in a registry that Kubernetes can reach.
image:
  repository: rookery
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# Server settings by key, such as "Logs.Format: json". They are visible in the pod's environment.
settings: {}

# The volume of each node. Kubernetes does not allow changing these values later.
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
  # More DNS names for the server certificate. To apply a change to a certificate that the chart has
  # generated, delete its Secret before the upgrade.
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
clusterDomain: cluster.local
nodeSelector: {}
tolerations: []
podAnnotations: {}

# For files that settings refer to, such as a master key.
extraVolumes: []
extraVolumeMounts: []
