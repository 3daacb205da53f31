<?xml version="1.0" encoding="UTF-8"?>
<!-- Lists Balsa before OpenTelemetry's SDK, without a BOM. .ci/class-paths makes one project of it for each version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>consumer</groupId>
    <artifactId>consumers</artifactId>
    <version>1</version>
  </parent>
  <artifactId>tracing-SDK_VERSION</artifactId>
  <dependencies>
    <dependency><groupId>dev.balsa</groupId><artifactId>balsa-opentelemetry</artifactId></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk</artifactId><version>SDK_VERSION</version></dependency>
  </dependencies>
</project>
