<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>${groupId}</groupId>
  <artifactId>${artifactId}</artifactId>
  <version>${version}</version>

  <properties>
    <!-- deploy/pom.xml has this version too. -->
    <balsa.version>@project.version@</balsa.version>
    <maven.compiler.release>@maven.compiler.release@</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- For the tests: newer JDKs warn when SQLite loads its native library. -->
    <argLine>--enable-native-access=ALL-UNNAMED</argLine>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>balsa-server</artifactId>
      <version>${balsa.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.balsa</groupId>
      <artifactId>balsa-jdbc</artifactId>
      <version>${balsa.version}</version>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
      <version>@sqlite.version@</version>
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
      <version>@junit.version@</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>${project.artifactId}</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>@maven-compiler-plugin.version@</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>@maven-surefire-plugin.version@</version>
        <configuration>
          <systemPropertyVariables>
            <!-- Simulated members log every injected fault. A failed test reports its cause without the log. -->
            <org.slf4j.simpleLogger.log.dev.balsa>off</org.slf4j.simpleLogger.log.dev.balsa>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <!-- The jar finds its libraries in the folder "dependency" beside it. Deploy both. -->
        <artifactId>maven-jar-plugin</artifactId>
        <version>@maven-jar-plugin.version@</version>
        <configuration>
          <archive>
            <manifest>
              <mainClass>${package}.${className}Server</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>dependency/</classpathPrefix>
              <!-- Without versions, so that a deployed jar also starts with newer libraries. -->
              <classpathLayoutType>custom</classpathLayoutType>
              <customClasspathLayout>#[[$${artifact.artifactId}$${dashClassifier?}.$${artifact.extension}]]#</customClasspathLayout>
            </manifest>
            <manifestEntries>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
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
              <includeScope>runtime</includeScope>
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
