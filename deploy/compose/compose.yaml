# A cluster on one machine, made by deploy/compose/generate. See docs/containers.md.
#
# Each node is a group of containers that share one directory for sockets and one for data: its
# five services and its PostgreSQL. The services listen at the address of n1, n2, ..., but no
# container joins the network of another, because Docker cannot restart those in the right order.

x-limits: &limits
  user: "${APM2_UID:-901}"
  group_add: ["0"] # which owns new volumes, whatever the user
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}

x-service: &service
  <<: *limits
  image: ${APM2_IMAGE:-apm2}
  restart: unless-stopped
  stop_grace_period: 20s

# Each check starts a process in a container, which costs more than what the node does when idle.
x-health: &health
  interval: 30s
  timeout: 10s
  retries: 3
  start_period: 60s

services:

  # ---- n1 ----

  n1: # has the node's address; the others work only while it runs
    <<: *service
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: node}
    command: [hold-node]
    init: true
    hostname: n1
    networks: {default: {aliases: [node1]}} # as the runbook calls it
    ports: ["127.0.0.1:${APM2_PAGE_PORT:-9470}:9470"] # the status page
    environment: &n1
      APM2_PLATFORM: compose
      APM2_NODE: n1
      APM2_ADDRESS: n1
      APM2_LISTEN: "::"
      APM2_HEALTH_ADDRESS: "::" # the status page and /metrics, for the other containers
      APM2_KEY_FILE: /etc/apm2/keys/n1.pem
      APM2_GENESIS: /etc/apm2/cluster/genesis.json
      APM2_DATABASE: host=/run/apm2 user=apm2 dbname=apm2
      APM2_BACKUP: /backup/n1.db # written each day; an alert watches its age
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n1-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n1:/backup"]
  n1-postgres:
    <<: *service
    image: ${APM2_POSTGRES_IMAGE:-apm2-postgres}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: postgres}
    command: [follow-node, database, start-postgres]
    depends_on: [n1]
    network_mode: none # its socket is in a volume
    volumes: ["n1-run:/run/apm2", "n1-data:/var/lib/apm2"]
    tmpfs: [/tmp]
    stop_signal: SIGINT
    cpu_shares: 4096
    healthcheck: {<<: *health, test: [CMD, pg_isready, -q, -h, /run/apm2]}
  n1-prepare: # keys, once, and the tables of this version; waits for the database
    <<: *service
    command: [prepare-node, /etc/apm2/card]
    restart: "no"
    environment: *n1
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n1-keys:/etc/apm2/keys",
       "n1-card:/etc/apm2/card"]
    depends_on: [n1-postgres]
  n1-backup:
    <<: *service
    command: [follow-node, services, keep-backup]
    environment: *n1
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n1-keys:/etc/apm2/keys:ro",
       "${APM2_BACKUPS:-backups}-n1:/backup"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      n1-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
  n1-backup-copy: # runs backup_command, without the node's keys, sockets and data
    <<: *service
    command: [keep-backup, copy]
    environment: *n1
    volumes:
      ["cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n1:/backup",
       "${APM2_BACKUP_CREDENTIALS:-backup-credentials}:/etc/apm2/backup:ro"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      genesis: {condition: service_completed_successfully}
  n1-consensus:
    <<: *service
    command: [follow-node, services, start-service, consensus]
    environment: {<<: *n1, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n1-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n1:/backup",
       "n1-feed-keys:/etc/apm2/feed-keys"]
    depends_on:
      n1-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9471", /livez]}
    cpu_shares: 4096 # on a busy machine, votes go first
  n1-anti-entropy:
    <<: *service
    command: [follow-node, services, start-service, anti-entropy]
    environment: {<<: *n1, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n1-feed-keys:/etc/apm2/feed-keys:ro"]
    depends_on:
      n1-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9472", /livez]}
  n1-schema-registry:
    <<: *service
    command: [follow-node, services, start-service, schema-registry]
    environment: {<<: *n1, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n1-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9473", /livez]}
  n1-byzantine-monitor:
    <<: *service
    command: [follow-node, services, start-service, byzantine-monitor]
    environment: {<<: *n1, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n1-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9474", /livez]}
  n1-metrics-exporter:
    <<: *service
    command: [follow-node, services, start-service, metrics-exporter]
    environment: {<<: *n1, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n1:/backup:ro"]
    depends_on:
      n1-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9470", /livez]}
  toolbox-n1:
    <<: *limits
    image: ${APM2_TOOLBOX_IMAGE:-apm2-toolbox:n1}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: toolbox}
    profiles: [toolbox]
    command: [bash]
    environment: {<<: *n1, APM2_KEY: /secure/operator.pem}
    volumes:
      ["n1-run:/run/apm2", "n1-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n1-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n1:/backup",
       "secure:/secure"]
    tmpfs: [/tmp]

  # ---- n2 ----

  n2: # has the node's address; the others work only while it runs
    <<: *service
    command: [hold-node]
    init: true
    hostname: n2
    networks: {default: {aliases: [node2]}} # as the runbook calls it
    environment: &n2
      APM2_PLATFORM: compose
      APM2_NODE: n2
      APM2_ADDRESS: n2
      APM2_LISTEN: "::"
      APM2_HEALTH_ADDRESS: "::" # the status page and /metrics, for the other containers
      APM2_KEY_FILE: /etc/apm2/keys/n2.pem
      APM2_GENESIS: /etc/apm2/cluster/genesis.json
      APM2_DATABASE: host=/run/apm2 user=apm2 dbname=apm2
      APM2_BACKUP: /backup/n2.db # written each day; an alert watches its age
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n2-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n2:/backup"]
  n2-postgres:
    <<: *service
    image: ${APM2_POSTGRES_IMAGE:-apm2-postgres}
    command: [follow-node, database, start-postgres]
    depends_on: [n2]
    network_mode: none # its socket is in a volume
    volumes: ["n2-run:/run/apm2", "n2-data:/var/lib/apm2"]
    tmpfs: [/tmp]
    stop_signal: SIGINT
    cpu_shares: 4096
    healthcheck: {<<: *health, test: [CMD, pg_isready, -q, -h, /run/apm2]}
  n2-prepare: # keys, once, and the tables of this version; waits for the database
    <<: *service
    command: [prepare-node, /etc/apm2/card]
    restart: "no"
    environment: *n2
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n2-keys:/etc/apm2/keys",
       "n2-card:/etc/apm2/card"]
    depends_on: [n2-postgres]
  n2-backup:
    <<: *service
    command: [follow-node, services, keep-backup]
    environment: *n2
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n2-keys:/etc/apm2/keys:ro",
       "${APM2_BACKUPS:-backups}-n2:/backup"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      n2-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
  n2-backup-copy: # runs backup_command, without the node's keys, sockets and data
    <<: *service
    command: [keep-backup, copy]
    environment: *n2
    volumes:
      ["cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n2:/backup",
       "${APM2_BACKUP_CREDENTIALS:-backup-credentials}:/etc/apm2/backup:ro"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      genesis: {condition: service_completed_successfully}
  n2-consensus:
    <<: *service
    command: [follow-node, services, start-service, consensus]
    environment: {<<: *n2, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n2-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n2:/backup",
       "n2-feed-keys:/etc/apm2/feed-keys"]
    depends_on:
      n2-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9471", /livez]}
    cpu_shares: 4096 # on a busy machine, votes go first
  n2-anti-entropy:
    <<: *service
    command: [follow-node, services, start-service, anti-entropy]
    environment: {<<: *n2, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n2-feed-keys:/etc/apm2/feed-keys:ro"]
    depends_on:
      n2-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9472", /livez]}
  n2-schema-registry:
    <<: *service
    command: [follow-node, services, start-service, schema-registry]
    environment: {<<: *n2, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n2-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9473", /livez]}
  n2-byzantine-monitor:
    <<: *service
    command: [follow-node, services, start-service, byzantine-monitor]
    environment: {<<: *n2, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n2-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9474", /livez]}
  n2-metrics-exporter:
    <<: *service
    command: [follow-node, services, start-service, metrics-exporter]
    environment: {<<: *n2, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n2:/backup:ro"]
    depends_on:
      n2-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9470", /livez]}
  toolbox-n2:
    <<: *limits
    image: ${APM2_TOOLBOX_IMAGE:-apm2-toolbox:n2}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: toolbox}
    profiles: [toolbox]
    command: [bash]
    environment: {<<: *n2, APM2_KEY: /secure/operator.pem}
    volumes:
      ["n2-run:/run/apm2", "n2-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n2-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n2:/backup",
       "secure:/secure"]
    tmpfs: [/tmp]

  # ---- n3 ----

  n3: # has the node's address; the others work only while it runs
    <<: *service
    command: [hold-node]
    init: true
    hostname: n3
    networks: {default: {aliases: [node3]}} # as the runbook calls it
    environment: &n3
      APM2_PLATFORM: compose
      APM2_NODE: n3
      APM2_ADDRESS: n3
      APM2_LISTEN: "::"
      APM2_HEALTH_ADDRESS: "::" # the status page and /metrics, for the other containers
      APM2_KEY_FILE: /etc/apm2/keys/n3.pem
      APM2_GENESIS: /etc/apm2/cluster/genesis.json
      APM2_DATABASE: host=/run/apm2 user=apm2 dbname=apm2
      APM2_BACKUP: /backup/n3.db # written each day; an alert watches its age
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n3-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n3:/backup"]
  n3-postgres:
    <<: *service
    image: ${APM2_POSTGRES_IMAGE:-apm2-postgres}
    command: [follow-node, database, start-postgres]
    depends_on: [n3]
    network_mode: none # its socket is in a volume
    volumes: ["n3-run:/run/apm2", "n3-data:/var/lib/apm2"]
    tmpfs: [/tmp]
    stop_signal: SIGINT
    cpu_shares: 4096
    healthcheck: {<<: *health, test: [CMD, pg_isready, -q, -h, /run/apm2]}
  n3-prepare: # keys, once, and the tables of this version; waits for the database
    <<: *service
    command: [prepare-node, /etc/apm2/card]
    restart: "no"
    environment: *n3
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n3-keys:/etc/apm2/keys",
       "n3-card:/etc/apm2/card"]
    depends_on: [n3-postgres]
  n3-backup:
    <<: *service
    command: [follow-node, services, keep-backup]
    environment: *n3
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n3-keys:/etc/apm2/keys:ro",
       "${APM2_BACKUPS:-backups}-n3:/backup"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      n3-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
  n3-backup-copy: # runs backup_command, without the node's keys, sockets and data
    <<: *service
    command: [keep-backup, copy]
    environment: *n3
    volumes:
      ["cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n3:/backup",
       "${APM2_BACKUP_CREDENTIALS:-backup-credentials}:/etc/apm2/backup:ro"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      genesis: {condition: service_completed_successfully}
  n3-consensus:
    <<: *service
    command: [follow-node, services, start-service, consensus]
    environment: {<<: *n3, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n3-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n3:/backup",
       "n3-feed-keys:/etc/apm2/feed-keys"]
    depends_on:
      n3-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9471", /livez]}
    cpu_shares: 4096 # on a busy machine, votes go first
  n3-anti-entropy:
    <<: *service
    command: [follow-node, services, start-service, anti-entropy]
    environment: {<<: *n3, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n3-feed-keys:/etc/apm2/feed-keys:ro"]
    depends_on:
      n3-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9472", /livez]}
  n3-schema-registry:
    <<: *service
    command: [follow-node, services, start-service, schema-registry]
    environment: {<<: *n3, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n3-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9473", /livez]}
  n3-byzantine-monitor:
    <<: *service
    command: [follow-node, services, start-service, byzantine-monitor]
    environment: {<<: *n3, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n3-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9474", /livez]}
  n3-metrics-exporter:
    <<: *service
    command: [follow-node, services, start-service, metrics-exporter]
    environment: {<<: *n3, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n3:/backup:ro"]
    depends_on:
      n3-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9470", /livez]}
  toolbox-n3:
    <<: *limits
    image: ${APM2_TOOLBOX_IMAGE:-apm2-toolbox:n3}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: toolbox}
    profiles: [toolbox]
    command: [bash]
    environment: {<<: *n3, APM2_KEY: /secure/operator.pem}
    volumes:
      ["n3-run:/run/apm2", "n3-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n3-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n3:/backup",
       "secure:/secure"]
    tmpfs: [/tmp]

  # ---- n4 ----

  n4: # has the node's address; the others work only while it runs
    <<: *service
    command: [hold-node]
    init: true
    hostname: n4
    networks: {default: {aliases: [node4]}} # as the runbook calls it
    environment: &n4
      APM2_PLATFORM: compose
      APM2_NODE: n4
      APM2_ADDRESS: n4
      APM2_LISTEN: "::"
      APM2_HEALTH_ADDRESS: "::" # the status page and /metrics, for the other containers
      APM2_KEY_FILE: /etc/apm2/keys/n4.pem
      APM2_GENESIS: /etc/apm2/cluster/genesis.json
      APM2_DATABASE: host=/run/apm2 user=apm2 dbname=apm2
      APM2_BACKUP: /backup/n4.db # written each day; an alert watches its age
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n4-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n4:/backup"]
  n4-postgres:
    <<: *service
    image: ${APM2_POSTGRES_IMAGE:-apm2-postgres}
    command: [follow-node, database, start-postgres]
    depends_on: [n4]
    network_mode: none # its socket is in a volume
    volumes: ["n4-run:/run/apm2", "n4-data:/var/lib/apm2"]
    tmpfs: [/tmp]
    stop_signal: SIGINT
    cpu_shares: 4096
    healthcheck: {<<: *health, test: [CMD, pg_isready, -q, -h, /run/apm2]}
  n4-prepare: # keys, once, and the tables of this version; waits for the database
    <<: *service
    command: [prepare-node, /etc/apm2/card]
    restart: "no"
    environment: *n4
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n4-keys:/etc/apm2/keys",
       "n4-card:/etc/apm2/card"]
    depends_on: [n4-postgres]
  n4-backup:
    <<: *service
    command: [follow-node, services, keep-backup]
    environment: *n4
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n4-keys:/etc/apm2/keys:ro",
       "${APM2_BACKUPS:-backups}-n4:/backup"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      n4-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
  n4-backup-copy: # runs backup_command, without the node's keys, sockets and data
    <<: *service
    command: [keep-backup, copy]
    environment: *n4
    volumes:
      ["cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n4:/backup",
       "${APM2_BACKUP_CREDENTIALS:-backup-credentials}:/etc/apm2/backup:ro"]
    tmpfs: ["/tmp:size=64m"]
    depends_on:
      genesis: {condition: service_completed_successfully}
  n4-consensus:
    <<: *service
    command: [follow-node, services, start-service, consensus]
    environment: {<<: *n4, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n4-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n4:/backup",
       "n4-feed-keys:/etc/apm2/feed-keys"]
    depends_on:
      n4-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9471", /livez]}
    cpu_shares: 4096 # on a busy machine, votes go first
  n4-anti-entropy:
    <<: *service
    command: [follow-node, services, start-service, anti-entropy]
    environment: {<<: *n4, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n4-feed-keys:/etc/apm2/feed-keys:ro"]
    depends_on:
      n4-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9472", /livez]}
  n4-schema-registry:
    <<: *service
    command: [follow-node, services, start-service, schema-registry]
    environment: {<<: *n4, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n4-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9473", /livez]}
  n4-byzantine-monitor:
    <<: *service
    command: [follow-node, services, start-service, byzantine-monitor]
    environment: {<<: *n4, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro"]
    depends_on:
      n4-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9474", /livez]}
  n4-metrics-exporter:
    <<: *service
    command: [follow-node, services, start-service, metrics-exporter]
    environment: {<<: *n4, APM2_SOCKET_LENDER: /run/apm2/lender.sock}
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "${APM2_BACKUPS:-backups}-n4:/backup:ro"]
    depends_on:
      n4-prepare: {condition: service_completed_successfully}
      genesis: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9470", /livez]}
  toolbox-n4:
    <<: *limits
    image: ${APM2_TOOLBOX_IMAGE:-apm2-toolbox:n4}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: toolbox}
    profiles: [toolbox]
    command: [bash]
    environment: {<<: *n4, APM2_KEY: /secure/operator.pem}
    volumes:
      ["n4-run:/run/apm2", "n4-data:/var/lib/apm2", "cluster:/etc/apm2/cluster:ro",
       "${APM2_SETTINGS:-settings}:/etc/apm2/conf.d:ro",
       "n4-keys:/etc/apm2/keys",
       "${APM2_BACKUPS:-backups}-n4:/backup",
       "secure:/secure"]
    tmpfs: [/tmp]

  # ---- for all nodes ----

  genesis: # once all nodes have keys
    <<: *service
    command: [prepare-cluster, n1, n2, n3, n4]
    environment: {FOUNDING_ROOM: "${APM2_ROOM:-}"}
    restart: "no"
    volumes:
      - operator:/var/lib/apm2
      - secure:/secure
      - cluster:/etc/apm2/cluster
      - n1-card:/etc/apm2/cards/n1:ro
      - n2-card:/etc/apm2/cards/n2:ro
      - n3-card:/etc/apm2/cards/n3:ro
      - n4-card:/etc/apm2/cards/n4:ro
    depends_on:
      n1-prepare: {condition: service_completed_successfully}
      n2-prepare: {condition: service_completed_successfully}
      n3-prepare: {condition: service_completed_successfully}
      n4-prepare: {condition: service_completed_successfully}
  toolbox: # docker-compose run --rm toolbox apm2 lease list
    <<: *limits
    image: ${APM2_TOOLBOX_IMAGE:-apm2-toolbox}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: toolbox}
    profiles: [toolbox]
    command: [bash]
    environment: {APM2_CLUSTER: /etc/apm2/cluster/genesis.json, APM2_KEY: /secure/operator.pem}
    volumes: ["operator:/var/lib/apm2", "secure:/secure", "cluster:/etc/apm2/cluster:ro"]
    tmpfs: [/tmp]
  prometheus:
    <<: *limits
    image: ${APM2_MONITORING_IMAGE:-apm2-monitoring}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: monitoring}
    profiles: [monitoring]
    restart: unless-stopped
    command: [start-prometheus, n1, n2, n3, n4]
    environment: {ALERTMANAGER: alertmanager}
    ports: ["127.0.0.1:${APM2_PROMETHEUS_PORT:-9490}:9090"]
    volumes: ["prometheus:/var/lib/apm2"]
    tmpfs: ["/tmp:size=16m"]
  alertmanager:
    <<: *limits
    image: ${APM2_MONITORING_IMAGE:-apm2-monitoring}
    profiles: [monitoring]
    restart: unless-stopped
    command: [start-alert-delivery]
    depends_on: [prometheus] # which builds the image
    ports: ["127.0.0.1:${APM2_ALERTMANAGER_PORT:-9493}:9093"]
    environment: {ALERT_WEBHOOK: "${APM2_ALERT_WEBHOOK:-}"}
    volumes: ["alertmanager:/var/lib/apm2", "${APM2_ALERT_CONFIG:-alert-config}:/etc/apm2:ro"]
    tmpfs: ["/tmp:size=16m"]
  gateway-setup: # docker-compose run --rm gateway-setup apm2 gateway add NAME
    <<: *limits
    image: ${APM2_TOOLBOX_IMAGE:-apm2-toolbox:gateway}
    build: {context: ../.., dockerfile: deploy/image/Dockerfile, target: toolbox}
    profiles: [gateway]
    command: [prepare-gateway]
    environment:
      APM2_CLUSTER: /etc/apm2/cluster/genesis.json
      APM2_KEY: /secure/operator.pem
      APM2_GATEWAY_CALLERS: /var/lib/apm2-gateway/callers
    volumes: ["gateway:/var/lib/apm2-gateway", "secure:/secure", "cluster:/etc/apm2/cluster:ro"]
    tmpfs: [/tmp]
    depends_on:
      genesis: {condition: service_completed_successfully}
  gateway: &gateway
    <<: *service
    profiles: [gateway]
    command: [apm2-gateway]
    ports: ["127.0.0.1:${APM2_HTTPS_PORT:-2379}:2379"]
    environment:
      APM2_RUN_DIR: /tmp/run
      APM2_HEALTH_ADDRESS: "::"
      APM2_GENESIS: /var/lib/apm2-gateway/genesis.json
      APM2_GATEWAY_LISTEN: https://[::]:2379
      APM2_GATEWAY_URLS: ${APM2_GATEWAY_URLS:-}
      APM2_GATEWAY_CALLERS: /var/lib/apm2-gateway/callers
      APM2_GATEWAY_TLS_CERTIFICATE: /var/lib/apm2-gateway/tls.crt
      APM2_GATEWAY_TLS_KEY: /var/lib/apm2-gateway/tls.key
    volumes: ["gateway:/var/lib/apm2-gateway"]
    tmpfs: ["/tmp:size=16m"]
    depends_on:
      gateway-setup: {condition: service_completed_successfully}
    healthcheck: {<<: *health, test: [CMD, http-ok, "9475", /livez]}
  gateway2:
    <<: *gateway
    profiles: [gateway2]
    ports: ["127.0.0.1:${APM2_HTTPS_PORT_2:-2381}:2379"]

volumes:
  alert-config: {} # empty: APM2_ALERT_CONFIG puts a folder in its place
  alertmanager: {} # silences, and what was sent
  backup-credentials: {} # empty: APM2_BACKUP_CREDENTIALS puts a folder in its place
  prometheus: {}
  cluster: {} # the genesis file
  gateway: {} # its callers and its certificate
  operator: {} # the T0 keys, and the original of the genesis file
  secure: {} # the operator's key, and what the runbook keeps in /secure
  settings: {} # empty: APM2_SETTINGS puts a folder in its place
  backups-n1: {}
  n1-card: {}
  n1-data: {}
  n1-feed-keys: {}
  n1-keys: {}
  n1-run: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=64m,uid=${APM2_UID:-901},gid=901,mode=0700"}}
  backups-n2: {}
  n2-card: {}
  n2-data: {}
  n2-feed-keys: {}
  n2-keys: {}
  n2-run: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=64m,uid=${APM2_UID:-901},gid=901,mode=0700"}}
  backups-n3: {}
  n3-card: {}
  n3-data: {}
  n3-feed-keys: {}
  n3-keys: {}
  n3-run: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=64m,uid=${APM2_UID:-901},gid=901,mode=0700"}}
  backups-n4: {}
  n4-card: {}
  n4-data: {}
  n4-feed-keys: {}
  n4-keys: {}
  n4-run: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=64m,uid=${APM2_UID:-901},gid=901,mode=0700"}}
