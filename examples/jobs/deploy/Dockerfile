# SPDX-License-Identifier: Apache-2.0
#
# The image of kubernetes.yaml. From the root of the checkout:
#   mvn package -Dbalsa.fast -pl examples/jobs -am
#   docker build -f examples/jobs/deploy/Dockerfile -t jobs:1 examples/jobs
# No container engine has built it; StatefulSetTest replays the COPY steps and runs the entry point.
# The base needs sh and a JRE, 25 or newer, on its PATH.
ARG BASE=eclipse-temurin:25-jre
FROM ${BASE}

COPY target/lib/ /opt/jobs/lib/
COPY target/main/ /opt/jobs/lib/
COPY deploy/balsa-admin /opt/jobs/bin/
RUN chmod -R a+rX /opt/jobs && chmod a+x /opt/jobs/bin/balsa-admin && install -d -o 10001 -g 10001 -m 0700 /var/lib/jobs

ENV PATH=/opt/jobs/bin:$PATH
USER 10001:10001
WORKDIR /var/lib/jobs
VOLUME /var/lib/jobs
EXPOSE 7100 7200 7300 7400
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=50", "--enable-native-access=ALL-UNNAMED", "-cp", "/opt/jobs/lib/*", "dev.balsa.examples.jobs.JobsApplication"]
