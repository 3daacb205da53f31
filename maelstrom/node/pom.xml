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

  <artifactId>maelstrom-node</artifactId>
  <name>Balsa Maelstrom node</name>
  <description>Runs a state machine as a Maelstrom node, for tests under faults</description>

  <properties>
    <release.skip>false</release.skip>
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
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <!-- For the script in maelstrom/bin only. Users bring their own logging. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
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
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <configuration>
            <!-- Only the root package is API. -->
            <excludePackageNames>*.disk:*.example:*.machine:*.transport:*.wire</excludePackageNames>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.balsa.raft.maelstrom</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- A run of the node leaves its classes as the JVM has them in memory: five nodes that start at once take half as long. -->
            <id>archive-classes</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete file="${project.build.directory}/classes.jsa"/>
                <exec executable="${project.basedir}/../bin/maelstrom-node" osfamily="unix" failonerror="true" output="${project.build.directory}/classes.log"
                      dir="${project.build.directory}"
                      inputstring="{&quot;src&quot;:&quot;c0&quot;,&quot;dest&quot;:&quot;n0&quot;,&quot;body&quot;:{&quot;type&quot;:&quot;init&quot;,&quot;msg_id&quot;:1,&quot;node_id&quot;:&quot;n0&quot;,&quot;node_ids&quot;:[&quot;n0&quot;]}}">
                  <env key="JAVA_HOME" value="${java.home}"/>
                  <!-- A relative path, because the script splits this variable at blanks. -->
                  <env key="BALSA_JAVA_OPTS" value="-XX:ArchiveClassesAtExit=classes.jsa"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
