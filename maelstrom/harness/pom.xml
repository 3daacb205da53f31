<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.balsa</groupId>
    <artifactId>balsa</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>maelstrom-harness</artifactId>
  <name>Balsa Maelstrom harness</name>
  <description>Drives Maelstrom nodes as processes, under faults, and judges what their clients were told</description>

  <properties>
    <jar.directory>${project.build.directory}/main</jar.directory>
    <test.compiler>${quick.compiler}</test.compiler>
    <!-- End-to-end runs last as long as they are told to, and mostly wait. -->
    <e2e.forks>3</e2e.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>checker</artifactId>
    </dependency>
    <!-- For its schema, which is etcd's: members are only known by it. -->
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>kv-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <!-- Driven as a process by the end-to-end tests, so it has to be packaged before. -->
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>maelstrom-node</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- Likewise. Only its POM, so that none of the server's jars is on the tests' class path. -->
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>kv</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- Plants mistakes in nodes. -->
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-core</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-algorithm</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- End-to-end tests start nodes as processes, and run after packaging. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <excludedGroups>e2e,${test.left.out}</excludedGroups>
            </configuration>
          </execution>
          <execution>
            <id>e2e</id>
            <phase>integration-test</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <groups>e2e</groups>
              <forkCount>${e2e.forks}</forkCount>
              <skip>${skipE2e}</skip>
              <reportsDirectory>${project.build.directory}/e2e-reports</reportsDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
