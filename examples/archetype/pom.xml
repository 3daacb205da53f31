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

  <!-- A plain jar: the packaging "maven-archetype" is an extension, which every build of any module would have to load. -->
  <artifactId>balsa-archetype</artifactId>
  <name>Balsa archetype</name>
  <description>Generates a Maven project with a replicated service, its client and its tests</description>

  <properties>
    <release.skip>false</release.skip>
    <generated.resources>${project.build.directory}/generated-resources</generated.resources>
  </properties>

  <!-- What a generated project needs, so that "-am" installs it with the archetype. -->
  <dependencies>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>balsa-server</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>simulator</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
      </resource>
      <resource>
        <directory>${generated.resources}</directory>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- Turns the tutorial's Java files into Velocity templates. All but the package is quoted, so "$" and "#" stay. -->
            <id>copy-tutorial</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <macrodef name="template">
                  <attribute name="class"/>
                  <attribute name="from"/>
                  <attribute name="to"/>
                  <sequential>
                    <copy file="${project.basedir}/../locks/src/@{from}/java/dev/balsa/examples/locks/@{class}.java"
                          todir="${generated.resources}/archetype-resources/src/@{to}/java" encoding="UTF-8" overwrite="true">
                      <filterchain>
                        <tokenfilter>
                          <filetokenizer/>
                          <replaceregex pattern="\A.*?^package [\w.]+;(.*)\z" flags="sm" replace="package $package;#[[\1]]#"/>
                        </tokenfilter>
                      </filterchain>
                    </copy>
                  </sequential>
                </macrodef>
                <template class="Locks" from="main" to="main"/>
                <template class="LockService" from="main" to="main"/>
                <template class="LockClient" from="test" to="main"/>
                <template class="LocksTest" from="test" to="test"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- This build fills in @name@, and leaves dollar signs to the archetype. Maven would leave out .gitignore by default. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <configuration>
          <useDefaultDelimiters>false</useDefaultDelimiters>
          <delimiters>
            <delimiter>@</delimiter>
          </delimiters>
          <addDefaultExcludes>false</addDefaultExcludes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <addDefaultExcludes>false</addDefaultExcludes>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <!-- Maven Central requires a javadoc jar. The archetype has no classes, so this one holds its README. -->
                <id>readme-as-javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
                <configuration>
                  <classifier>javadoc</classifier>
                  <classesDirectory>${project.basedir}</classesDirectory>
                  <includes>
                    <include>README.md</include>
                  </includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
