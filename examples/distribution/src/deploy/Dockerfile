# SPDX-License-Identifier: Apache-2.0
#
# In the unpacked archive: docker build -f deploy/Dockerfile -t balsa-kv .
# This image is untested. The base needs bash and a JRE, 25 or newer.
ARG BASE=eclipse-temurin:25-jre
FROM ${BASE}

COPY . /opt/balsa
# The class-data archive, with which a member starts faster. It fits only these jars and this JVM.
RUN bash -c '. /opt/balsa/bin/lib.sh && balsa_archive_classes "$(balsa_class_path examples/kv)" /opt/balsa/lib/classes.jsa'
RUN install -d -o 10001 -g 10001 -m 0700 /var/lib/balsa-kv

# The data is in a subdirectory of the volume, which `balsa-kv rejoin` can move aside.
ENV PATH=/opt/balsa/bin:$PATH \
    ETCD_DATA_DIR=/var/lib/balsa-kv/data \
    BALSA_JAVA_OPTS=-XX:MaxRAMPercentage=50
USER 10001:10001
WORKDIR /var/lib/balsa-kv
VOLUME /var/lib/balsa-kv
EXPOSE 2379 2380
ENTRYPOINT ["/opt/balsa/bin/balsa-kv"]
