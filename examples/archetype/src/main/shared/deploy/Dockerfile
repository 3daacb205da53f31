# The image of a member, with balsa-admin. README.md shows how to build and run it.
# The base needs sh and a JRE, 25 or newer, on its PATH. The training also needs openssl.
ARG BASE=eclipse-temurin:25-jre
FROM ${BASE}

# Mount the settings and the certificates when you run the image. Anyone who can pull it could read
# a key that you copy here.
COPY target/admin/ /opt/__artifactId__/admin/
COPY deploy/balsa-admin /opt/__artifactId__/bin/
COPY deploy/run-service /opt/__artifactId__/bin/
COPY deploy/jvm.options /opt/__artifactId__/
COPY target/dependency/ /opt/__artifactId__/dependency/
COPY target/__artifactId__.jar /opt/__artifactId__/
RUN chmod -R a+rX /opt/__artifactId__ && chmod a+x /opt/__artifactId__/bin/*
# A member starts faster from an archive, but also runs without one.
RUN /opt/__artifactId__/bin/run-service train || echo "The image has no archive."
RUN install -d -o 10001 -g 10001 -m 0700 /var/lib/__artifactId__

ENV PATH=/opt/__artifactId__/bin:$PATH
# This applies unless jvm.options or JDK_JAVA_OPTIONS sizes the heap.
ENV DEFAULT_HEAP_OPTION=-XX:MaxRAMPercentage=50
USER 10001:10001
WORKDIR /etc/__artifactId__
VOLUME /var/lib/__artifactId__
EXPOSE 7100 7200 7400
ENTRYPOINT ["/opt/__artifactId__/bin/run-service"]
