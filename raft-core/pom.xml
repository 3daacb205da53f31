<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.balsa</groupId>
    <artifactId>balsa</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../pom.xml</relativePath>
  </parent>

  <artifactId>raft-core</artifactId>
  <name>Balsa Raft core</name>
  <description>The Raft algorithm, free of IO, and the host that runs it</description>

  <!-- This module gathers algorithm, host and service into one jar and one JPMS module. It compiles only the descriptor. -->

  <properties>
    <release.skip>false</release.skip>
    <test.compiler>${quick.compiler}</test.compiler>
    <gathered.sources>${project.build.directory}/generated-sources/gathered</gathered.sources>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <!-- Makes Maven build the three parts first. The scope keeps them from users, who get their classes in this jar. -->
      <groupId>dev.balsa</groupId>
      <artifactId>raft-service</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Runs the tests of one rule against a core with an injected bug. -->
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <!-- For the source and javadoc jars, and for IDEs. -->
    <sourceDirectory>${gathered.sources}</sourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>gather-main</id>
            <phase>generate-sources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <!-- "sync" also removes the copy of a file that has been deleted. -->
              <target>
                <sync todir="${gathered.sources}" granularity="0">
                  <fileset dir="src/main/java"/>
                  <fileset dir="algorithm/src/main/java" excludes="module-info.java"/>
                  <fileset dir="host/src/main/java" excludes="module-info.java"/>
                  <fileset dir="service/src/main/java" excludes="module-info.java"/>
                </sync>
                <sync todir="${project.build.outputDirectory}" granularity="0">
                  <fileset dir="algorithm/target/classes" excludes="module-info.class META-INF/**"/>
                  <fileset dir="host/target/classes" excludes="module-info.class META-INF/**"/>
                  <fileset dir="service/target/classes" excludes="module-info.class META-INF/**"/>
                  <preserveintarget includes="module-info.class META-INF/**"/>
                </sync>
                <copy todir="${project.build.testOutputDirectory}/META-INF">
                  <fileset dir="${maven.multiModuleProjectDirectory}" includes="LICENSE NOTICE"/>
                </copy>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>gather-test-fixtures</id>
            <phase>generate-test-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy todir="${project.build.testOutputDirectory}" granularity="0" includeEmptyDirs="false">
                  <fileset dir="algorithm/target/test-classes" excludes="**/*Test.class **/*Test$*.class" erroronmissingdir="false"/>
                  <fileset dir="host/target/test-classes" excludes="**/*Test.class **/*Test$*.class" erroronmissingdir="false"/>
                  <fileset dir="service/target/test-classes" excludes="**/*Test.class **/*Test$*.class" erroronmissingdir="false"/>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <includes>
            <include>module-info.java</include>
          </includes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- PlantedChangesTest runs the parts' tests against injected bugs. -->
          <additionalClasspathElements combine.children="append">
            <element>${project.basedir}/algorithm/target/test-classes</element>
            <element>${project.basedir}/host/target/test-classes</element>
            <element>${project.basedir}/service/target/test-classes</element>
          </additionalClasspathElements>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!--
              The Protobuf plugin resolves a module's test dependencies even for "mvn compile". So the test jar must exist by
              then, if only empty. The next execution fills it.
            -->
            <id>attach-test-jar</id>
            <phase>compile</phase>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
          <execution>
            <!-- The contract suites that every LogEngine and Transport passes, and the package rules for applications. -->
            <id>fill-test-jar</id>
            <phase>test-compile</phase>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <attach>false</attach>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
