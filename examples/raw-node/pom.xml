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

  <artifactId>raw-node</artifactId>
  <name>Balsa example: raw-node</name>
  <description>A replicated key-value store on RawNode, with its own event loop</description>

  <properties>
    <jar.directory>${project.build.directory}/main</jar.directory>
    <test.compiler>${quick.compiler}</test.compiler>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-core</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-storage-wal</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-transport-netty</artifactId>
    </dependency>
    <!-- Only for MaelstromHost. -->
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>maelstrom-node</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>checker</artifactId>
      <scope>test</scope>
    </dependency>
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
      <!-- The end-to-end tests run the script, so they come after packaging. -->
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

  <profiles>
    <!-- For LinKvTest. The script builds with -Dbalsa.fast, and then need not build the harness and all that it tests. -->
    <profile>
      <id>harness</id>
      <activation>
        <property>
          <name>!balsa.fast</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>dev.balsa</groupId>
          <artifactId>maelstrom-harness</artifactId>
          <version>${project.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
