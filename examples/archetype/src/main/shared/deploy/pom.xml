<?xml version="1.0" encoding="UTF-8"?>
<!--
  Copies the jars of balsa-admin to target/admin: mvn -f deploy/pom.xml package
  The tool has a POM of its own, so that its libraries stay off the service's class path.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>__groupId__</groupId>
  <artifactId>__artifactId__-admin-tool</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <!-- Keep this equal to the version in the service's POM. -->
    <balsa.version>@project.version@</balsa.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Otherwise gRPC would bring older versions of some of Netty's jars. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>@netty.version@</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>balsa-admin</artifactId>
      <version>${balsa.version}</version>
    </dependency>
  </dependencies>

  <build>
    <directory>../target/admin</directory>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>@maven-dependency-plugin.version@</version>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <!-- After an upgrade, each jar replaces its older version. -->
              <stripVersion>true</stripVersion>
              <overWriteReleases>true</overWriteReleases>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
