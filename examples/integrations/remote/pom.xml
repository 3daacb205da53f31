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

  <artifactId>balsa-remote</artifactId>
  <name>Balsa remote access</name>
  <description>A gRPC server and a Java client for typed commands, typed queries and administration</description>

  <properties>
    <release.skip>false</release.skip>
    <test.compiler>${quick.compiler}</test.compiler>
    <lint.exceptions>${protobuf.lint.exceptions}</lint.exceptions>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
      <version>${gson.version}</version>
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
      <groupId>dev.balsa</groupId>
      <artifactId>raft-storage-wal</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-pkitesting</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>raft-transport-netty</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- The search for races inserts its pauses with it. -->
      <groupId>org.ow2.asm</groupId>
      <artifactId>asm-tree</artifactId>
      <version>${asm.version}</version>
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
            <!-- The subpackages are internal, and the jar has no module descriptor that says so. -->
            <excludePackageNames>*.common:*.json:*.proto:*.server</excludePackageNames>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <resources>
      <resource>
        <directory>src/main/protobuf</directory>
      </resource>
      <!-- The notices of the libraries that the jar contains. -->
      <resource>
        <directory>../../distribution/src</directory>
        <targetPath>META-INF</targetPath>
        <includes>
          <include>THIRD-PARTY.txt</include>
          <include>licenses/*</include>
        </includes>
      </resource>
      <resource>
        <directory>../../../raft-transport-netty/src/main/resources</directory>
        <includes>
          <include>META-INF/LICENSE-protobuf.txt</include>
        </includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protobuf.version}</protoc>
          <plugins>
            <plugin kind="binary-maven">
              <groupId>io.grpc</groupId>
              <artifactId>protoc-gen-grpc-java</artifactId>
              <version>${grpc.version}</version>
              <options>@generated=omit</options>
            </plugin>
          </plugins>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>default-jar</id>
            <configuration>
              <!-- Otherwise a second build would shade the shaded jar. -->
              <forceCreation>true</forceCreation>
            </configuration>
          </execution>
          <execution>
            <!-- A placeholder for "mvn compile", as in raft-core's POM. -->
            <id>attach-test-jar</id>
            <phase>compile</phase>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- The same files as below. That execution would take a newer jar without them as up to date. -->
              <includes>
                <include>**/Test*.class</include>
                <include>**/ResumingServer.class</include>
              </includes>
            </configuration>
          </execution>
          <execution>
            <!-- The fixtures that balsa-admin's tests share. -->
            <id>fill-test-jar</id>
            <phase>test-compile</phase>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <attach>false</attach>
              <includes>
                <include>**/Test*.class</include>
                <include>**/ResumingServer.class</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!--
          gRPC works only with matching versions of its own jars, Netty, Protobuf and Guava, so the jar carries them all,
          relocated. The API has none of their types, and the POM that is installed does not depend on them.
        -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <dependencyReducedPomLocation>${project.build.directory}/reduced-pom.xml</dependencyReducedPomLocation>
              <artifactSet>
                <includes>
                  <include>com.google.code.gson:gson</include>
                  <include>com.google.guava:failureaccess</include>
                  <include>com.google.guava:guava</include>
                  <include>com.google.protobuf:protobuf-java</include>
                  <include>io.grpc:*</include>
                  <include>io.netty:*</include>
                  <include>io.perfmark:*</include>
                </includes>
              </artifactSet>
              <relocations>
                <relocation>
                  <pattern>com.google</pattern>
                  <shadedPattern>dev.balsa.remote.shaded.google</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.grpc</pattern>
                  <shadedPattern>dev.balsa.remote.shaded.grpc</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.netty</pattern>
                  <shadedPattern>dev.balsa.remote.shaded.netty</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.perfmark</pattern>
                  <shadedPattern>dev.balsa.remote.shaded.perfmark</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>dev.balsa.remote.proto</pattern>
                  <shadedPattern>dev.balsa.remote.shaded.proto</shadedPattern>
                </relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>com.*:*</artifact>
                  <includes>
                    <include>com/**</include>
                    <include>META-INF/maven/**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>io.*:*</artifact>
                  <includes>
                    <include>io/**</include>
                    <include>META-INF/maven/**</include>
                    <include>META-INF/services/io.grpc.*</include>
                  </includes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Automatic-Module-Name>dev.balsa.remote</Automatic-Module-Name>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- On a class path of target/*.jar it would come before the shaded jar. -->
            <id>delete-unshaded-jar</id>
            <phase>package</phase>
            <goals>
              <goal>clean</goal>
            </goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}</directory>
                  <includes>
                    <include>original-*.jar</include>
                  </includes>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>state-shaded-versions</id>
            <phase>prepare-package</phase>
            <configuration>
              <target combine.children="append">
                <shaded group="com.google.protobuf" artifact="protobuf-java" version="${protobuf.version}"/>
                <shaded group="io.grpc" artifact="grpc-api" version="${grpc.version}"/>
                <shaded group="io.grpc" artifact="grpc-context" version="${grpc.version}"/>
                <shaded group="io.grpc" artifact="grpc-core" version="${grpc.version}"/>
                <shaded group="io.grpc" artifact="grpc-netty" version="${grpc.version}"/>
                <shaded group="io.grpc" artifact="grpc-protobuf" version="${grpc.version}"/>
                <shaded group="io.grpc" artifact="grpc-protobuf-lite" version="${grpc.version}"/>
                <shaded group="io.grpc" artifact="grpc-stub" version="${grpc.version}"/>
                <shaded group="io.grpc" artifact="grpc-util" version="${grpc.version}"/>
                <shaded group="io.perfmark" artifact="perfmark-api" version="${perfmark.version}"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>keep-time-of-unchanged-jar</id>
            <phase>package</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
