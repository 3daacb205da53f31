# SPDX-License-Identifier: Apache-2.0
#
# The image of kubernetes.yaml. Build it in the project of the lock service tutorial, as
# docs/4-operate/kubernetes.md shows. The base needs sh and a JRE, 25 or newer, on its PATH.
ARG BASE=eclipse-temurin:25-jre
FROM ${BASE}

COPY target/classes/ /opt/locks/classes/
COPY target/dependency/ /opt/locks/lib/
COPY target/admin/ /opt/locks/admin/
COPY deploy/balsa-admin /opt/locks/bin/
RUN chmod -R a+rX /opt/locks && chmod a+x /opt/locks/bin/balsa-admin && install -d -o 10001 -g 10001 -m 0700 /var/lib/locks

ENV PATH=/opt/locks/bin:$PATH
USER 10001:10001
WORKDIR /var/lib/locks
VOLUME /var/lib/locks
EXPOSE 7100 7200 7400
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=50", "-XX:+ExitOnOutOfMemoryError", "--enable-native-access=ALL-UNNAMED", "-cp", "/opt/locks/classes:/opt/locks/lib/*", "LockService"]
