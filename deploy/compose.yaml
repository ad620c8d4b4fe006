# A secured cluster of three nodes. See docs/operate/kubernetes.md.
#
#   docker compose up -d --wait a b c
#   docker compose cp a:/var/lib/rookery/certificates/admin.pfx .
#   rookery cluster status https://localhost:8080 --cert admin.pfx
name: rookery

x-container: &container
  image: ${ROOKERY_IMAGE:-rookery:latest}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  restart: unless-stopped
  stop_grace_period: 60s
  tmpfs: [/tmp]
  mem_limit: ${ROOKERY_MEMORY:-2g} # Each node sizes its caches by this limit.
  ulimits:
    memlock: -1 # Encrypted databases lock their decrypted pages in memory.
  depends_on:
    secret:
      condition: service_completed_successfully

x-settings: &settings
  ROOKERY_Cluster_Seeds: https://a:8080;https://b:8080;https://c:8080
  ROOKERY_Cluster_SecretFile: /etc/rookery/cluster.secret

services:
  # Creates the cluster secret if it is missing. The volume is mounted on the image's data directory,
  # because a new volume gets the owner of its mount point.
  secret:
    <<: *container
    command: [cluster, secret, /var/lib/rookery/cluster.secret]
    network_mode: none
    healthcheck:
      disable: true
    volumes:
      - secret:/var/lib/rookery

  a:
    <<: *node
    environment:
      <<: *settings
      ROOKERY_PublicServerUrl: https://a:8080
    ports: ["127.0.0.1:8080:8080"]
    volumes:
      - secret:/etc/rookery:ro
      - data-a:/var/lib/rookery
      - backups:/var/lib/rookery-backups

  b:
    <<: *node
    environment:
      <<: *settings
      ROOKERY_PublicServerUrl: https://b:8080
    ports: ["127.0.0.1:8081:8080"]
    volumes:
      - secret:/etc/rookery:ro
      - data-b:/var/lib/rookery
      - backups:/var/lib/rookery-backups

  c:
    <<: *node
    environment:
      <<: *settings
      ROOKERY_PublicServerUrl: https://c:8080
    ports: ["127.0.0.1:8082:8080"]
    volumes:
      - secret:/etc/rookery:ro
      - data-c:/var/lib/rookery
      - backups:/var/lib/rookery-backups

volumes:
  secret:
  data-a:
  data-b:
  data-c:
  backups:
