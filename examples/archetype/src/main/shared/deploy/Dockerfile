# The image of a member, with balsa-admin. README.md shows how to build and run it.
# The base needs sh and a JRE, 17 or newer, on its PATH.
ARG BASE=eclipse-temurin:21-jre
FROM ${BASE}

# Mount the settings and the certificates when you run the image. Anyone who can pull it could read
# a key that you copy here.
COPY target/admin/ /opt/__artifactId__/admin/
COPY deploy/balsa-admin /opt/__artifactId__/bin/
COPY target/dependency/ /opt/__artifactId__/dependency/
COPY target/__artifactId__.jar /opt/__artifactId__/
RUN chmod -R a+rX /opt/__artifactId__ && chmod a+x /opt/__artifactId__/bin/balsa-admin
RUN install -d -o 10001 -g 10001 -m 0700 /var/lib/__artifactId__

ENV PATH=/opt/__artifactId__/bin:$PATH
USER 10001:10001
WORKDIR /etc/__artifactId__
VOLUME /var/lib/__artifactId__
EXPOSE 7100 7200 7400
# With less than about 1792 MB or two CPUs, the JVM would choose Serial GC, whose long pauses can
# cause elections.
ENTRYPOINT ["java", "-XX:+UseG1GC", "-XX:MaxRAMPercentage=50", "-XX:+ExitOnOutOfMemoryError", "-jar", "/opt/__artifactId__/__artifactId__.jar"]
