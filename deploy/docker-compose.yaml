# A small cluster to try out on one machine: three metastore nodes, one process with the other five
# services, an S3 server, Prometheus and Grafana.
#
#   docker compose --file deploy/docker-compose.yaml up --build
#
# Push to http://localhost:4040, and look at the profiles and at Hearth's dashboards at
# http://localhost:3000. Neither asks for a password, so both are published on localhost only.
name: hearth

x-hearth: &hearth
  build: ..
  read_only: true
  tmpfs: [/tmp]
  restart: unless-stopped
  stop_grace_period: 2m
  depends_on: [s3]
  healthcheck: { test: [CMD, hearth-ready], interval: 10s, start_period: 1m }
  environment:
    HEARTH_STORAGE_BACKEND: s3
    HEARTH_STORAGE_S3_ENDPOINT: s3:7070
    HEARTH_STORAGE_S3_INSECURE: "true"
    HEARTH_STORAGE_S3_BUCKET_NAME: profiles
    HEARTH_STORAGE_S3_ACCESS_KEY_ID: &access-key hearth
    HEARTH_STORAGE_S3_SECRET_ACCESS_KEY: &secret-key only-for-trying-out
    HEARTH_METASTORE_ADDRESS: metastore-0:9095,metastore-1:9095,metastore-2:9095
    HEARTH_METASTORE_RAFT_BOOTSTRAP_PEERS: metastore-0:9099,metastore-1:9099,metastore-2:9099

services:
  hearth:
    <<: *hearth
    command: ["-target=distributor,segment-writer,compaction-worker,query-frontend,query-backend"]
    ports: ["127.0.0.1:4040:4040"]

  metastore-0:
    <<: *hearth
    command: ["-target=metastore", "-metastore.raft.server-id=metastore-0:9099"]
    volumes: ["metastore-0:/data"]

  metastore-1:
    <<: *hearth
    command: ["-target=metastore", "-metastore.raft.server-id=metastore-1:9099"]
    volumes: ["metastore-1:/data"]

  metastore-2:
    <<: *hearth
    command: ["-target=metastore", "-metastore.raft.server-id=metastore-2:9099"]
    volumes: ["metastore-2:/data"]

  s3:
    image: versity/versitygw:v1.0.18
    command: [posix, /buckets]
    restart: unless-stopped
    environment:
      ROOT_ACCESS_KEY: *access-key
      ROOT_SECRET_KEY: *secret-key
    # Every directory in /buckets is a bucket.
    volumes: ["profiles:/buckets/profiles"]

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    volumes:
      - ./prometheus/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - metrics:/prometheus

  grafana:
    image: grafana/grafana:12.2.0
    restart: unless-stopped
    environment:
      HEARTH_URL: http://hearth:4040
      PROMETHEUS_URL: http://prometheus:9090
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Admin
    volumes:
      - ./grafana/provisioning/datasources:/etc/grafana/provisioning/datasources:ro
      - ./grafana/provisioning/dashboards:/etc/grafana/provisioning/dashboards:ro
      - ./helm/hearth/dashboards:/etc/grafana/hearth-dashboards:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  metastore-0:
  metastore-1:
  metastore-2:
  metrics:
  profiles:
