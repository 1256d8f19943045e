# The images of a node. Each target is one image:
#
#   node        the five services, the gateway and the command apm2: what the Debian package installs
#   toolbox     node, and the programs that the runbook types
#   postgres    the database of one node
#   monitoring  Prometheus and Alertmanager with our rules
#
#   docker build -f deploy/image/Dockerfile --target node -t apm2 .
ARG BASE=debian:bookworm-slim

FROM ${BASE} AS package
COPY scripts/packages /src/scripts/
RUN /src/scripts/packages build package
COPY . /src
RUN /src/scripts/package --describe /src && cd /src && dpkg-buildpackage -b -us -uc

# The user has a fixed number, so that a volume has the same owner in each image and version.
FROM ${BASE} AS user
RUN groupadd --system --gid 901 apm2 \
    && useradd --system --uid 901 --gid 901 --home-dir /var/lib/apm2 --no-create-home apm2 \
    && install -d -o apm2 -g apm2 -m 0700 /run/apm2 /var/lib/apm2 /etc/apm2/keys /etc/apm2/cluster

FROM user AS node
COPY --from=package /apm2_*.deb /tmp/
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /tmp/apm2_*.deb \
    && apt-get clean && rm -rf /tmp/*.deb /var/lib/apt/lists/*
# A new volume takes its owner from the folder that it covers.
RUN install -d -o apm2 -g apm2 -m 0700 /etc/apm2/card /secure /var/lib/apm2-gateway
COPY deploy/image/http-ok deploy/image/keep-backup deploy/image/prepare-cluster \
    deploy/image/prepare-gateway deploy/image/prepare-node deploy/image/start-consensus \
    deploy/image/sync-callers /usr/local/bin/
ENV APM2_DATA_DIR=/var/lib/apm2
USER apm2
CMD ["apm2", "help"]

FROM node AS toolbox
USER root
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        chrony curl iputils-ping jq netcat-openbsd openssl postgresql-client-15 procps sysstat \
    && apt-get clean && rm -rf /var/lib/apt/lists/* \
    # Without the capability of its file, which a container without capabilities refuses to start.
    && cp /bin/ping /usr/local/bin/ping
ENV PGHOST=/run/apm2
USER apm2

FROM user AS postgres
RUN mkdir -p /etc/postgresql-common/createcluster.d \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/apm2.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends postgresql-15 \
    && apt-get clean && rm -rf /var/lib/apt/lists/* \
    # A third of the image, for compiling queries, which no session of ours does.
    && rm -rf /usr/lib/x86_64-linux-gnu/libLLVM* /usr/lib/llvm* /usr/lib/postgresql/15/lib/llvmjit* \
        /usr/lib/postgresql/15/lib/bitcode
COPY deploy/image/start-postgres /usr/local/bin/
ENV PATH=/usr/lib/postgresql/15/bin:$PATH
USER apm2
# A fast stop: sessions end, and the data is safe.
STOPSIGNAL SIGINT
CMD ["start-postgres"]

FROM user AS monitoring
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        ca-certificates prometheus prometheus-alertmanager \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
COPY deploy/prometheus/apm2.rules.yml deploy/prometheus/prometheus.yml deploy/alertmanager/apm2.tmpl \
    /etc/prometheus/
COPY deploy/alertmanager/routes.yml /etc/prometheus/alertmanager.yml
COPY deploy/image/start-alert-delivery deploy/image/start-prometheus /usr/local/bin/
USER apm2
