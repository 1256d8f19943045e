# The images of a node. Each target is one image:
#
#   node        the five services, the gateway and the command apm2: what the Debian packages install,
#               and rclone for the setting backup_command
#   toolbox     node, and the programs that the runbook types
#   postgres    the database of one node
#   monitoring  Prometheus and Alertmanager with our rules
#
#   docker build -f deploy/image/Dockerfile --target node -t apm2 .
ARG BASE=debian:bookworm-slim
ARG MICROMAMBA=mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

# Debian's compiler is too old, so micromamba installs GCC 16. Only this stage has either of them.
FROM ${BASE} AS package
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY scripts/packages scripts/toolchain scripts/quietly /src/scripts/
ENV APM2_TOOLS=/opt/tools
RUN /src/scripts/packages build package && /src/scripts/toolchain gcc
COPY . /src
RUN cd /src && scripts/package --describe /src \
    && PATH=$(scripts/toolchain gcc) dpkg-buildpackage -b -us -uc

# The user has a fixed number, so that a volume has the same owner in each image and version. A new
# volume takes its owner from the folder that it covers. Any other user id is in the group 0.
FROM ${BASE} AS user
RUN groupadd --system --gid 901 apm2 \
    && useradd --system --uid 901 --gid 901 --home-dir /var/lib/apm2 --no-create-home apm2 \
    && install -d -o apm2 -g 0 -m 0770 /run/apm2 /var/lib/apm2 /etc/apm2/keys /etc/apm2/cluster
ENV HOME=/var/lib/apm2

FROM scratch AS scripts
COPY deploy/image/await-* deploy/image/follow-node deploy/image/hold-node deploy/image/http-ok \
    deploy/image/keep-backup deploy/image/prepare-* \
    deploy/image/start-service deploy/image/sync-callers /scripts/

# tini is process 1 of a validator's containers in Kubernetes. A script or server in that place loses
# a stop signal that arrives before it has a handler, and the pod then waits out its grace period.
FROM user AS programs
COPY --from=package /apm2_*.deb /apm2-client_*.deb /tmp/
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /tmp/*.deb \
        rclone tini \
    && apt-get clean && rm -rf /tmp/*.deb /var/lib/apt/lists/*
RUN install -d -o apm2 -g 0 -m 0770 /backup /etc/apm2/backup /etc/apm2/card /etc/apm2/conf.d \
        /etc/apm2/feed-keys /secure /var/lib/apm2-gateway \
    && chmod 644 /etc/apm2/apm2.yaml
ENV APM2_DATA_DIR=/var/lib/apm2
CMD ["apm2", "help"]

FROM programs AS node
COPY --from=scripts /scripts /usr/local/bin/
USER 901

FROM programs AS toolbox
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        chrony curl iputils-ping jq netcat-openbsd openssl postgresql-client-15 procps sysstat \
    && apt-get clean && rm -rf /var/lib/apt/lists/* \
    # Without the capability of its file, which a container without capabilities refuses to start.
    && cp /bin/ping /usr/local/bin/ping
COPY --from=scripts /scripts /usr/local/bin/
COPY deploy/image/found-cluster deploy/image/gateway-callers deploy/image/kubernetes-api /usr/local/bin/
ENV PGHOST=/run/apm2 PGUSER=apm2
USER 901

FROM user AS postgres
RUN mkdir -p /etc/postgresql-common/createcluster.d \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/apm2.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        libnss-wrapper postgresql-15 tini \
    && apt-get clean && rm -rf /var/lib/apt/lists/* \
    # A third of the image, for compiling queries, which no session of ours does.
    && rm -rf /usr/lib/x86_64-linux-gnu/libLLVM* /usr/lib/llvm* /usr/lib/postgresql/15/lib/llvmjit* \
        /usr/lib/postgresql/15/lib/bitcode
# In Kubernetes, only a folder beneath it is mounted, and the user may be in any group.
RUN chmod o+x /var/lib/apm2
COPY deploy/image/follow-node deploy/image/start-postgres /usr/local/bin/
ENV PATH=/usr/lib/postgresql/15/bin:$PATH PGUSER=apm2
USER 901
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
USER 901
