<?xml version="1.0" encoding="UTF-8"?>
<!-- A Netty 4.1 library and no BOM, so Maven picks a version for each Netty jar by itself; protobuf-java 4.32. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>consumer</groupId>
    <artifactId>consumers</artifactId>
    <version>1</version>
  </parent>
  <artifactId>netty-mixed</artifactId>
  <dependencies>
    <!-- First, so that its netty-handler 4.2 wins and runs on the 4.1 core. -->
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-transport-netty</artifactId>
      <version>${balsa.version}</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-http</artifactId>
      <version>${netty41.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>4.32.1</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>2.0.17</version>
    </dependency>
  </dependencies>
</project>
