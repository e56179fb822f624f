# Millrace in the place of apache/kafka, confluentinc/cp-kafka and bitnami/kafka: the same paths, variables and ports.
#   docker build -f docker/Dockerfile -t millrace .
#   docker run --read-only -p 9092:9092 -p 8081:8081 millrace
ARG BUILD_IMAGE=docker.io/library/node:26-bookworm-slim
ARG SYSTEM_IMAGE=docker.io/library/debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
WORKDIR /build
COPY . .
RUN npm ci --no-audit --no-fund && node tools/release/installation.ts /installation

# `--build-context installation=FOLDER` puts a finished installation in the place of this stage.
FROM scratch AS installation
COPY --from=build /installation /

FROM ${SYSTEM_IMAGE} AS system
COPY docker/system.sh /system.sh
RUN /system.sh /system

FROM scratch
COPY --from=system /system /
COPY --from=installation / /opt/kafka
COPY docker/layout.sh docker/list-system.js /opt/kafka/docker/
COPY docker/scripts /opt/kafka/docker/scripts
ENV PATH=/usr/local/bin:/usr/bin:/opt/kafka/bin
# Kerberos needs a replay cache, and this folder is writable even if the root is not.
ENV KRB5RCACHEDIR=/opt/kafka/config
# Testcontainers writes into some of these folders. OpenShift runs an image as any user of group 0.
RUN /opt/kafka/docker/layout.sh \
  && node /opt/kafka/docker/list-system.js /opt/kafka/sbom.cdx.json \
  && rm -r /opt/kafka/docker \
  && chown appuser:appuser /opt/kafka \
  && chown -R appuser:root /home/appuser /opt/kafka/config /etc/kafka /etc/confluent /var/lib/kafka /mnt/shared/config \
    /bitnami \
  && chmod -R g+w /opt/kafka/config /var/lib/kafka /bitnami
LABEL org.opencontainers.image.title=Millrace org.opencontainers.image.licenses=Apache-2.0
# A number lets Kubernetes see that this is not root.
USER 1000:1000
WORKDIR /home/appuser
EXPOSE 9092 8081
# The node writes only to /opt/kafka/config and /var/lib/kafka/data, so the root may be read-only.
VOLUME ["/etc/kafka/secrets", "/mnt/shared/config", "/opt/kafka/config", "/var/lib/kafka/data"]
# Swarm publishes the name of a container only once it is healthy, and the controllers need those names for a quorum.
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["/usr/local/lib/millrace/health", "MILLRACE_QUORUM_WAIT_SECONDS=30"]
CMD ["/usr/local/lib/millrace/run"]
