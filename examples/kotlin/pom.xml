<?xml version="1.0" encoding="UTF-8"?>
<!-- A project of its own, so that building Balsa needs no Kotlin compiler. Install Balsa first. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>example</groupId>
  <artifactId>contacts</artifactId>
  <version>1</version>

  <properties>
    <balsa.version>0.1.0-SNAPSHOT</balsa.version>
    <kotlin.version>2.5.0</kotlin.version>
    <!-- Older targets have no records, and do not list the subtypes of a sealed interface. -->
    <kotlin.compiler.jvmTarget>25</kotlin.compiler.jvmTarget>
    <!-- Otherwise the compiler keeps running after the build. -->
    <kotlin.compiler.daemon>false</kotlin.compiler.daemon>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.jetbrains.kotlin</groupId>
      <artifactId>kotlin-stdlib</artifactId>
      <version>${kotlin.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>balsa-server</artifactId>
      <version>${balsa.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>simulator</artifactId>
      <version>${balsa.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>5.14.4</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>src/main/kotlin</sourceDirectory>
    <testSourceDirectory>src/test/kotlin</testSourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.jetbrains.kotlin</groupId>
        <artifactId>kotlin-maven-plugin</artifactId>
        <version>${kotlin.version}</version>
        <executions>
          <execution>
            <goals>
              <goal>compile</goal>
              <goal>test-compile</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <failIfNoTests>true</failIfNoTests>
          <systemPropertyVariables>
            <org.slf4j.simpleLogger.log.dev.balsa>off</org.slf4j.simpleLogger.log.dev.balsa>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
