<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.balsa</groupId>
    <artifactId>balsa</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>balsa-bom</artifactId>
  <packaging>pom</packaging>
  <name>Balsa BOM</name>
  <description>The versions of Balsa's published artifacts</description>

  <properties>
    <release.skip>false</release.skip>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>raft-algorithm</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>raft-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>raft-core</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>raft-storage-wal</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>raft-transport-netty</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>checker</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>simulator</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>balsa-remote</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>balsa-admin</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>balsa-jdbc</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>balsa-rocksdb</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>balsa-micrometer</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>balsa-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>balsa-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <!-- In every build: with its parent, the BOM would also set an application's versions of Netty, gRPC and JUnit. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <updatePomFile>true</updatePomFile>
          <pomElements>
            <dependencyManagement>interpolate</dependencyManagement>
            <dependencies>remove</dependencies>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
