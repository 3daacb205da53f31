<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.balsa</groupId>
  <artifactId>balsa</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Balsa</name>
  <description>A Raft consensus library for Java with an IO-free, deterministic core</description>
  <url>${release.url}</url>
  <inceptionYear>2026</inceptionYear>

  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <!-- The owner supplies the release.* properties; see "Releasing" in CONTRIBUTING.md. -->
  <developers>
    <developer>
      <name>${release.developer.name}</name>
      <email>${release.developer.email}</email>
    </developer>
  </developers>

  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false"
       child.scm.developerConnection.inherit.append.path="false">
    <url>${release.scm.url}</url>
    <connection>${release.scm.connection}</connection>
    <developerConnection>${release.scm.connection}</developerConnection>
  </scm>

  <modules>
    <module>raft-core/algorithm</module>
    <module>raft-core</module>
    <module>raft-storage-wal</module>
    <module>raft-transport-netty</module>
    <module>maelstrom/checker</module>
    <module>maelstrom/simulator</module>
    <module>maelstrom/node</module>
    <module>maelstrom/harness</module>
    <module>examples/integrations/remote</module>
    <module>examples/integrations/admin</module>
    <module>examples/integrations/jdbc</module>
    <module>examples/integrations/rocksdb</module>
    <module>examples/integrations/micrometer</module>
    <module>examples/integrations/server</module>
    <module>examples/integrations/opentelemetry/api</module>
    <module>examples/integrations/opentelemetry</module>
    <module>examples/integrations/spring-boot-starter</module>
    <module>examples/integrations/bom</module>
    <module>examples/counter</module>
    <module>examples/locks</module>
    <module>examples/archetype/sqlite</module>
    <module>examples/archetype</module>
    <module>examples/raw-node</module>
    <module>examples/ledger</module>
    <module>examples/jobs</module>
    <module>examples/kv-client</module>
    <module>examples/kv</module>
    <module>maelstrom/compatibility</module>
    <module>examples/bench</module>
    <module>examples/distribution</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- With milliseconds, so that a source that was saved just before a build counts as older. -->
    <maven.build.timestamp.format>yyyy-MM-dd HH:mm:ss.SSS Z</maven.build.timestamp.format>
    <!-- Fixed so that two builds of one commit are equal byte for byte. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- The number of the preview that this source becomes; see "Releasing" in CONTRIBUTING.md. The scripts read this line. -->
    <balsa.preview>16</balsa.preview>
    <!-- Set by raft-algorithm, so that a new commit does not change its jar and compile raft-core again. -->
    <release.record.skip>false</release.record.skip>

    <!-- Where the module's jar goes: a module with a script keeps it apart from the others, in target/main. -->
    <jar.directory>${project.build.directory}</jar.directory>

    <!-- The published modules set this to false, and are listed in the BOM. -->
    <release.skip>true</release.skip>
    <maven.javadoc.skip>${release.skip}</maven.javadoc.skip>
    <maven.source.skip>${release.skip}</maven.source.skip>

    <!-- What the code needs -->
    <slf4j.version>2.0.20</slf4j.version>
    <netty.version>4.2.22.Final</netty.version>
    <protobuf.version>4.37.1</protobuf.version>
    <grpc.version>1.86.0</grpc.version>
    <perfmark.version>0.27.0</perfmark.version>
    <picocli.version>4.7.7</picocli.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <!-- Only for balsa-kv. Users of balsa-server get the client that Micrometer names, so its tests must too. -->
    <prometheus.version>1.10.0</prometheus.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <pcollections.version>5.0.0</pcollections.version>
    <gson.version>2.15.0</gson.version>
    <jackson.version>2.23.1</jackson.version>
    <spring-security.version>7.2.1</spring-security.version>
    <jose4j.version>0.9.7</jose4j.version>
    <jna.version>5.19.1</jna.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <!-- Preview 15 must open the files. It cannot read large tables of 11.14, even in an old format version. -->
    <rocksdb.version>8.8.1</rocksdb.version>
    <!-- A stored command must apply as it did. 3.55 accepts some writes with foreign keys that this version rejects. -->
    <sqlite.version>3.53.4.0</sqlite.version>
    <micrometer.version>1.18.1</micrometer.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <jmh.version>1.37</jmh.version>
    <jspecify.version>1.0.1</jspecify.version>

    <!-- What the tests need -->
    <!-- jqwik stays at this version, which is an engine of JUnit 5. -->
    <junit.version>5.14.4</junit.version>
    <jqwik.version>1.9.3</jqwik.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <asm.version>9.11.1</asm.version>
    <jazzer.version>0.30.0</jazzer.version>
    <japicmp.version>1.1.0</japicmp.version>
    <jetcd.version>0.8.7</jetcd.version>

    <!-- What the build needs -->
    <maven-compiler-plugin.version>3.16.0</maven-compiler-plugin.version>
    <maven-surefire-plugin.version>3.7.0</maven-surefire-plugin.version>
    <maven-jar-plugin.version>3.5.1</maven-jar-plugin.version>
    <maven-source-plugin.version>3.5.0</maven-source-plugin.version>
    <maven-javadoc-plugin.version>3.12.0</maven-javadoc-plugin.version>
    <maven-dependency-plugin.version>3.11.0</maven-dependency-plugin.version>
    <!-- With exportAntProperties, 3.2.0 warns of every property of every module. -->
    <maven-antrun-plugin.version>3.1.0</maven-antrun-plugin.version>
    <maven-assembly-plugin.version>3.8.0</maven-assembly-plugin.version>
    <maven-enforcer-plugin.version>3.8.0</maven-enforcer-plugin.version>
    <maven-gpg-plugin.version>3.2.8</maven-gpg-plugin.version>
    <maven-deploy-plugin.version>3.2.0</maven-deploy-plugin.version>
    <flatten-maven-plugin.version>1.10.2</flatten-maven-plugin.version>
    <protobuf-maven-plugin.version>5.1.14</protobuf-maven-plugin.version>
    <cyclonedx-maven-plugin.version>2.9.3</cyclonedx-maven-plugin.version>
    <spotless-maven-plugin.version>3.12.0</spotless-maven-plugin.version>
    <!-- Spotless cannot load 1.37, and 2.0 would indent the lambdas in .mvn/unchecked-sources.txt anew. -->
    <google-java-format.version>1.36.1</google-java-format.version>
    <error-prone.version>2.54.0</error-prone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <jacoco.version>0.8.16</jacoco.version>
    <pitest.version>1.31.0</pitest.version>
    <pitest-junit5.version>1.2.3</pitest-junit5.version>

    <!-- The JVM's statistics file is mapped into memory; on a busy disk, writing to it pauses all threads for seconds. -->
    <!-- An exception keeps its message and stack trace, also once the code that throws it is compiled. -->
    <test.jvm.args>--enable-native-access=ALL-UNNAMED -XX:+PerfDisableSharedMem -XX:-OmitStackTraceInFastThrow</test.jvm.args>
    <!--
      How many JVMs run a module's tests. Each loads and compiles the same code again, so only the modules that others wait
      for have more than one.
    -->
    <test.forks>1</test.forks>
    <!-- What a test class prints goes to target/*-reports/CLASS-output.txt. Failures still reach the console. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <!-- For JVMs that run through much code and end before the optimising compiler has paid for itself. -->
    <quick.compiler>-XX:TieredStopAtLevel=1</quick.compiler>
    <!-- For those that live for a minute: with little inlined, optimising takes half the time and gains nearly as much. -->
    <test.compiler>-XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=5</test.compiler>
    <!-- For those that simulate or enumerate faults for minutes. maelstrom/simulator/jvm.options explains the options. -->
    <search.compiler>-XX:InlineSmallCode=500 -XX:FreqInlineSize=50 -XX:MaxInlineLevel=6 -XX:TypeProfileMajorReceiverPercent=30 -XX:LoopUnrollLimit=0 -XX:-LoopUnswitching -XX:-PartialPeelLoop -XX:-RangeCheckElimination -XX:-UseSuperWord -XX:LoopOptsCount=5 -XX:-SplitIfBlocks -XX:-UseLoopPredicate -XX:-UseProfiledLoopPredicate -XX:PerMethodTrapLimit=0 -XX:PerBytecodeTrapLimit=0 -Xmn256m ${huge.pages}</search.compiler>
    <huge.pages/>
    <!-- Set by JaCoCo in the modules that measure coverage. -->
    <coverage.agent/>
    <!-- Tests that start processes; -DskipE2e leaves them out. -->
    <skipE2e>false</skipE2e>
    <!-- The tests to leave out, as a JUnit tag expression; "never" runs all. CONTRIBUTING.md explains the tags. -->
    <test.left.out>extended | ((slow | e2e) &amp; !smoke)</test.left.out>
    <!-- More tests that one module leaves out. The samples set it to samples.left.out, which .ci/run sets. -->
    <module.left.out>never</module.left.out>
    <samples.left.out>never</samples.left.out>
    <!-- The seed of every jqwik property. With an empty value, jqwik draws fresh ones. -->
    <property.seed>1</property.seed>
    <jacoco.skip>true</jacoco.skip>
    <coverage.check.skip>${jacoco.skip}</coverage.check.skip>
    <static.checks>false</static.checks>
    <!-- A newer JDK's new warnings must not keep a user from building Balsa. -->
    <lint.args>-Xlint:none</lint.args>
    <lint.exceptions/>
    <!-- For modules with Protobuf's generated code, which violates these. Error Prone checks their own switches. -->
    <protobuf.lint.exceptions>,-fallthrough,-serial</protobuf.lint.exceptions>
    <!-- Error Prone's default checks. With -Werror its warnings fail the build too. -->
    <error-prone.args>-Xplugin:ErrorProne -XepExcludedPaths:.*/(target/generated-[^/]*/.*|${unchecked.sources}) -XepOpt:NullAway:OnlyNullMarked=true ${error-prone.options}</error-prone.args>
    <!-- Further options; -XepDisableAllChecks leaves only the nullness checks. -->
    <error-prone.options/>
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
        <artifactId>raft-algorithm</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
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
        <artifactId>kv-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>kv</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.balsa</groupId>
        <artifactId>ledger</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-simple</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>org.yaml</groupId>
        <artifactId>snakeyaml</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>org.springframework.security</groupId>
        <artifactId>spring-security-crypto</artifactId>
        <version>${spring-security.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bitbucket.b_c</groupId>
        <artifactId>jose4j</artifactId>
        <version>${jose4j.version}</version>
      </dependency>
      <dependency>
        <groupId>net.java.dev.jna</groupId>
        <artifactId>jna</artifactId>
        <version>${jna.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcprov-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcutil-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.pcollections</groupId>
        <artifactId>pcollections</artifactId>
        <version>${pcollections.version}</version>
      </dependency>
      <dependency>
        <!-- gRPC brings it. The version is set here, because balsa-remote's jar must state it. -->
        <groupId>io.perfmark</groupId>
        <artifactId>perfmark-api</artifactId>
        <version>${perfmark.version}</version>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-bom</artifactId>
        <version>${micrometer.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.siom79.japicmp</groupId>
        <artifactId>japicmp</artifactId>
        <version>${japicmp.version}</version>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>net.jqwik</groupId>
        <artifactId>jqwik</artifactId>
        <version>${jqwik.version}</version>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>com.code-intelligence</groupId>
        <artifactId>jazzer</artifactId>
        <version>${jazzer.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <!-- Nullness annotations. Users inherit them: without them, javac fails once an annotation processor generates code. -->
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <version>${jspecify.version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <version>${awaitility.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf-maven-plugin.version}</version>
          <configuration>
            <!-- In a team's shaded jar, a new file of Balsa would count as a change of the team's release. -->
            <embedSourcesInClassOutputs>false</embedSourcesInClassOutputs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${maven-dependency-plugin.version}</version>
          <executions>
            <execution>
              <!-- For modules with a script, which runs from target/main (the module's jar) and target/lib (all that it needs). -->
              <id>copy-class-path</id>
              <phase>package</phase>
              <goals>
                <goal>copy-dependencies</goal>
              </goals>
              <configuration>
                <outputDirectory>${project.build.directory}/lib</outputDirectory>
                <includeScope>runtime</includeScope>
              </configuration>
            </execution>
            <execution>
              <!-- Shows the scripts when target/lib was last completed, and from which jars. See balsa_is_packaged in lib.sh. -->
              <id>record-class-path</id>
              <phase>package</phase>
              <goals>
                <goal>build-classpath</goal>
              </goals>
              <configuration>
                <outputFile>${project.build.directory}/packaged.txt</outputFile>
                <regenerateFile>true</regenerateFile>
                <includeScope>runtime</includeScope>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${maven-jar-plugin.version}</version>
          <configuration>
            <outputDirectory>${jar.directory}</outputDirectory>
            <!-- Modules depend on test jars, so these must exist, if empty, when no tests are compiled. -->
            <skip>false</skip>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${maven-surefire-plugin.version}</version>
          <configuration>
            <!-- Tests run on the class path: they look into packages that the modules do not export. -->
            <useModulePath>false</useModulePath>
            <argLine>@{coverage.agent} ${test.jvm.args} -XX:+UseSerialGC ${test.compiler}</argLine>
            <forkCount>${test.forks}</forkCount>
            <excludedGroups>${test.left.out},${module.left.out}</excludedGroups>
            <trimStackTrace>false</trimStackTrace>
            <systemPropertyVariables>
              <property.seed>${property.seed}</property.seed>
            </systemPropertyVariables>
            <properties>
              <configurationParameters>
                jqwik.reporting.onlyfailures = true
                jqwik.database = target/jqwik-database
              </configurationParameters>
            </properties>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>${maven-antrun-plugin.version}</version>
          <executions>
            <execution>
              <!--
                Vulnerability scanners find a shaded library by its files in META-INF/maven. Some libraries' jars have none, so
                a module that shades one binds this to "prepare-package", and appends a "shaded" element for each.
              -->
              <id>state-shaded-versions</id>
              <phase>none</phase>
              <goals>
                <goal>run</goal>
              </goals>
              <configuration>
                <target>
                  <macrodef name="shaded">
                    <attribute name="group"/>
                    <attribute name="artifact"/>
                    <attribute name="version"/>
                    <sequential>
                      <echo file="${project.build.outputDirectory}/META-INF/maven/@{group}/@{artifact}/pom.properties"
                            >groupId=@{group}&#10;artifactId=@{artifact}&#10;version=@{version}</echo>
                      <echoxml file="${project.build.outputDirectory}/META-INF/maven/@{group}/@{artifact}/pom.xml">
                        <project>
                          <modelVersion>4.0.0</modelVersion>
                          <groupId>@{group}</groupId>
                          <artifactId>@{artifact}</artifactId>
                          <version>@{version}</version>
                        </project>
                      </echoxml>
                    </sequential>
                  </macrodef>
                </target>
              </configuration>
            </execution>
            <execution>
              <!--
                Shading writes its jar in every build, and a jar with a new modification time makes Maven compile all modules
                above it. So a jar with unchanged bytes gets its earlier time back. Modules that shade bind this to "package".
              -->
              <id>keep-time-of-unchanged-jar</id>
              <phase>none</phase>
              <goals>
                <goal>run</goal>
              </goals>
              <configuration>
                <target>
                  <copy todir="${project.build.directory}/last-shaded" overwrite="true">
                    <fileset file="${project.build.directory}/${project.build.finalName}.jar">
                      <different targetdir="${project.build.directory}/last-shaded"/>
                    </fileset>
                  </copy>
                  <copy file="${project.build.directory}/last-shaded/${project.build.finalName}.jar"
                        todir="${project.build.directory}" overwrite="true" preservelastmodified="true"/>
                </target>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <!-- Writes a POM that needs no parent and has every property replaced by its value. -->
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>flatten-maven-plugin</artifactId>
          <version>${flatten-maven-plugin.version}</version>
          <configuration>
            <flattenMode>ossrh</flattenMode>
            <outputDirectory>${project.build.directory}</outputDirectory>
            <flattenedPomFilename>flattened-pom.xml</flattenedPomFilename>
            <skipFlatten>${release.skip}</skipFlatten>
          </configuration>
          <executions>
            <execution>
              <id>flatten</id>
              <!-- After shading, which removes dependencies from the POM. -->
              <phase>post-integration-test</phase>
              <goals>
                <goal>flatten</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>${maven-source-plugin.version}</version>
          <executions>
            <execution>
              <id>attach-sources</id>
              <goals>
                <goal>jar-no-fork</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>${maven-javadoc-plugin.version}</version>
          <configuration>
            <doclint>all,-missing</doclint>
            <failOnWarnings>true</failOnWarnings>
            <notimestamp>true</notimestamp>
            <quiet>true</quiet>
            <!-- Generated from schemas, which are their documentation. -->
            <excludePackageNames>*.proto</excludePackageNames>
            <additionalJOptions>
              <option>-J${quick.compiler}</option>
              <option>-J-XX:+UseSerialGC</option>
            </additionalJOptions>
          </configuration>
          <executions>
            <execution>
              <id>attach-javadocs</id>
              <goals>
                <goal>jar</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless-maven-plugin.version}</version>
          <configuration>
            <java>
              <includes>
                <include>src/*/java/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
              <licenseHeader>
                <content>// SPDX-License-Identifier: Apache-2.0</content>
                <delimiter>(package|import|module|open|/\*\*|@)</delimiter>
              </licenseHeader>
            </java>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>check</goal>
              </goals>
              <phase>validate</phase>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>${maven-enforcer-plugin.version}</version>
        <executions>
          <execution>
            <id>require-tools</id>
            <inherited>false</inherited>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>${maven.compiler.release}</version>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>3.10</version>
                </requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- Without this marker, the next build with -Pall compiles these classes again. -->
            <id>mark-classes-unchecked</id>
            <phase>initialize</phase>
            <goals>
              <goal>clean</goal>
            </goals>
            <configuration>
              <skip>${static.checks}</skip>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}/checked</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>copy-license</id>
            <phase>process-resources</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.outputDirectory}/META-INF</outputDirectory>
              <resources>
                <resource>
                  <directory>${maven.multiModuleProjectDirectory}</directory>
                  <includes>
                    <include>LICENSE</include>
                    <include>NOTICE</include>
                  </includes>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>${maven-compiler-plugin.version}</version>
        <configuration>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <arg>${lint.args}</arg>
            <arg>-Werror</arg>
            <!-- Concatenation by invokedynamic generates classes at first use, which slows a process's start. -->
            <arg>-XDstringConcat=inline</arg>
            <!-- Error Prone requires these two. -->
            <arg>-XDcompilePolicy=simple</arg>
            <arg>--should-stop=ifError=FLOW</arg>
          </compilerArgs>
        </configuration>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <useModulePath>false</useModulePath>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!--
              Puts the version, the preview and the commit into the jar; BalsaRelease reads them. The commit is the first of the
              property balsa.commit, the one that "git archive" has written, and HEAD. See also balsa_identify in lib.sh.
            -->
            <id>record-release</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${release.record.skip}</skip>
              <target xmlns:if="ant:if">
                <condition property="has.git">
                  <and>
                    <available file="${maven.multiModuleProjectDirectory}/.git"/>
                    <or>
                      <available file="git" type="file" filepath="${env.PATH}"/>
                      <available file="git.exe" type="file" filepath="${env.PATH}"/>
                    </or>
                  </and>
                </condition>
                <!-- Without the explicit directory, git would answer for any repository that contains this source. -->
                <exec if:set="has.git" executable="git" failifexecutionfails="false" outputproperty="git.head" logError="true">
                  <arg value="--git-dir=${maven.multiModuleProjectDirectory}/.git"/>
                  <arg line="rev-parse HEAD"/>
                </exec>
                <loadfile property="archived.commit" srcFile="${maven.multiModuleProjectDirectory}/.mvn/commit.txt" quiet="true"/>
                <loadresource property="balsa.commit" quiet="true">
                  <string value="${archived.commit} ${git.head} unknown"/>
                  <filterchain>
                    <tokenfilter>
                      <filetokenizer/>
                      <replaceregex pattern=".*?([0-9a-f]{12}|unknown).*" replace="\1" flags="s"/>
                    </tokenfilter>
                  </filterchain>
                </loadresource>
                <echo file="${project.build.directory}/balsa-release.txt"
                      >${project.version} preview ${balsa.preview} commit ${balsa.commit}</echo>
                <!-- Only if it differs, because a rewritten jar makes Maven compile all modules above it. -->
                <copy todir="${project.build.outputDirectory}/META-INF" overwrite="true">
                  <fileset file="${project.build.directory}/balsa-release.txt">
                    <different targetdir="${project.build.outputDirectory}/META-INF"/>
                  </fileset>
                </copy>
              </target>
            </configuration>
          </execution>
          <execution>
            <!--
              Shows the scripts that this module's jars are being replaced, and when the whole build began. See balsa_is_packaged
              in lib.sh. An earlier phase would also run in "mvn test", which leaves the jars as they are.
            -->
            <id>record-start-of-build</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete file="${project.build.directory}/packaged.txt"/>
                <!-- Scripts and images take these folders whole, so an upgraded jar's earlier version must go. -->
                <pathconvert property="current.jars" refid="maven.runtime.classpath" pathsep=",">
                  <flattenmapper/>
                </pathconvert>
                <delete>
                  <fileset dir="${project.build.directory}/lib" includes="*.jar" excludes="${current.jars}" erroronmissingdir="false"/>
                  <fileset dir="${project.build.directory}/main" includes="*.jar" excludes="*-${project.version}.jar *-tests.jar"
                           erroronmissingdir="false"/>
                </delete>
                <delete dir="${project.build.directory}/exhaust-lib"/>
                <touch file="${project.build.directory}/started" mkdirs="true" verbose="false"
                       datetime="${maven.build.timestamp}" pattern="${maven.build.timestamp.format}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- mvn verify -Pall: also static checks, coverage, sources, javadoc, long searches and all end-to-end tests. -->
    <profile>
      <id>all</id>
      <properties>
        <test.left.out>extended</test.left.out>
        <static.checks>true</static.checks>
        <jacoco.skip>false</jacoco.skip>
        <!--
          Without "exports": it demands "requires transitive" for the JSpecify annotations on public classes, and then every
          modular application would need JSpecify to compile. ExportedApiTest checks what that lint is for.
        -->
        <lint.args>-Xlint:all,-processing,-exports${lint.exceptions}</lint.args>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <!-- The static checks run inside the compiler, which would take unchecked classes as up to date. -->
                <id>delete-unchecked-classes</id>
                <phase>initialize</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <delete>
                      <fileset dir="${project.build.directory}" includes="classes/** test-classes/**" erroronmissingdir="false">
                        <present targetdir="${project.build.directory}" present="srconly">
                          <mergemapper to="checked"/>
                        </present>
                      </fileset>
                    </delete>
                    <mkdir dir="${project.build.directory}/checked"/>
                  </target>
                </configuration>
              </execution>
              <execution>
                <!-- Turns .mvn/unchecked-sources.txt into the regular expression "unchecked.sources". -->
                <id>list-unchecked-sources</id>
                <phase>initialize</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <exportAntProperties>true</exportAntProperties>
                  <target>
                    <resourcelist id="listed" basedir="${maven.multiModuleProjectDirectory}">
                      <file file="${maven.multiModuleProjectDirectory}/.mvn/unchecked-sources.txt"/>
                      <filterchain>
                        <linecontainsregexp>
                          <regexp pattern="^[^#].*\.java"/>
                        </linecontainsregexp>
                      </filterchain>
                    </resourcelist>
                    <pathconvert property="unchecked.sources" refid="listed" pathsep="|" dirsep="/">
                      <regexpmapper from="([^/]+/src/(main|test)/java/.*)" to="\1" handledirsep="true"/>
                    </pathconvert>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${error-prone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <!-- NullAway checks only @NullMarked classes, so a class without the annotation is an error. -->
                    <arg>${error-prone.args} -Xep:NullAway:ERROR -XepOpt:NullAway:JSpecifyMode=true -Xep:RequireExplicitNullMarking:ERROR</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>${error-prone.args} -Xep:NullAway:OFF -Xep:RequireExplicitNullMarking:OFF</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- mvn package -Dbalsa.fast: only what is needed to run. The scripts build this way. -->
    <profile>
      <id>fast</id>
      <activation>
        <property>
          <name>balsa.fast</name>
        </property>
      </activation>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <skipE2e>true</skipE2e>
      </properties>
    </profile>
    <!-- Tests that are chosen with -Dtest run also if they are slow, and print to the console. -->
    <profile>
      <id>chosen-tests</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <test.left.out>extended</test.left.out>
        <coverage.check.skip>true</coverage.check.skip>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
      </properties>
    </profile>
    <!-- .ci/run measures each test class with a listener; see .ci/costs.sh. -->
    <profile>
      <id>test-listener</id>
      <activation>
        <property>
          <name>env.BALSA_TEST_LISTENER</name>
        </property>
      </activation>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-surefire-plugin</artifactId>
              <configuration>
                <additionalClasspathElements>
                  <element>${env.BALSA_TEST_LISTENER}</element>
                </additionalClasspathElements>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <!-- -Dformatted.commit=COMMIT: Spotless skips the files that have not changed since then. It needs a full git clone. -->
    <profile>
      <id>format-changed-files</id>
      <activation>
        <property>
          <name>formatted.commit</name>
        </property>
      </activation>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>com.diffplug.spotless</groupId>
              <artifactId>spotless-maven-plugin</artifactId>
              <configuration>
                <ratchetFrom>${formatted.commit}</ratchetFrom>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <!-- JVMs on other systems do not know this option. -->
    <profile>
      <id>linux</id>
      <activation>
        <os>
          <name>linux</name>
        </os>
      </activation>
      <properties>
        <huge.pages>-XX:+UseTransparentHugePages -Xlog:pagesize=off</huge.pages>
      </properties>
    </profile>
    <!-- Other Raft libraries, for comparison in the benchmark "library". Nothing else downloads or compiles them. -->
    <profile>
      <id>peers</id>
      <modules>
        <module>examples/bench/peers</module>
      </modules>
    </profile>
    <!-- The tool behind .ci/mixed. -->
    <profile>
      <id>mixed</id>
      <activation>
        <property>
          <name>balsa.mixed</name>
        </property>
      </activation>
      <modules>
        <module>.ci/mixed.d</module>
      </modules>
    </profile>
    <!-- mvn -Prelease deploy: writes what Maven Central requires to a local directory. Uploads nothing. -->
    <profile>
      <id>release</id>
      <properties>
        <release.directory>${maven.multiModuleProjectDirectory}/target/release</release.directory>
        <maven.install.skip>true</maven.install.skip>
        <maven.deploy.skip>${release.skip}</maven.deploy.skip>
        <altDeploymentRepository>balsa-release::file:${release.directory}</altDeploymentRepository>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>require-release-properties</id>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <requireProperty>
                      <property>release.url</property>
                      <message>Set release.url to the project's home page, an http(s) URL.</message>
                      <regex>https?://\S+</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.scm.url</property>
                      <message>Set release.scm.url to the http(s) URL at which the source can be browsed.</message>
                      <regex>https?://\S+</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.scm.connection</property>
                      <message>Set release.scm.connection to scm:git: followed by the URL to clone.</message>
                      <regex>scm:git:\S+</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.developer.name</property>
                      <message>Set release.developer.name to the maintainer's name.</message>
                      <regex>.*\S.*</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.developer.email</property>
                      <message>Set release.developer.email to the maintainer's e-mail address.</message>
                      <regex>\S+@\S+</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.key</property>
                      <message>Set release.key to the fingerprint of the GnuPG signing key.</message>
                      <regex>.*\S.*</regex>
                    </requireProperty>
                    <evaluateBeanshell>
                      <condition>!"${maven.test.skip}".equals("true")</condition>
                      <message>The published test jar would be empty. Use -DskipTests, not -Dbalsa.fast or -Dmaven.test.skip.</message>
                    </evaluateBeanshell>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>${maven-gpg-plugin.version}</version>
            <configuration>
              <keyname>${release.key}</keyname>
              <skip>${release.skip}</skip>
            </configuration>
            <executions>
              <execution>
                <id>sign</id>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-deploy-plugin</artifactId>
            <version>${maven-deploy-plugin.version}</version>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- What each module is made of, beside its jar (classifier cyclonedx). -->
    <profile>
      <id>sbom</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>${cyclonedx-maven-plugin.version}</version>
            <configuration>
              <outputFormat>json</outputFormat>
            </configuration>
            <executions>
              <execution>
                <id>attach-components</id>
                <phase>package</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
