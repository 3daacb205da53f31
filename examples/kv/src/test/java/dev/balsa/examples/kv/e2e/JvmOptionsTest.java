// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The options that the scripts give to the JVM. Here {@code java} prints its arguments. */
@Tag("slow")
class JvmOptionsTest {
  private static final String KV = "examples/kv/bin/balsa-kv";
  private static final String INLINE_LESS = "-XX:FreqInlineSize=50 -XX:MaxInlineLevel=4";

  private static final String QUICK = "-XX:TieredStopAtLevel=1";
  private static final String LOCAL_PEERS =
      "a=http://127.0.0.1:1,b=http://localhost:2,c=http://[::1]:3";
  private static final String LOCAL = "--initial-cluster=" + LOCAL_PEERS;

  @TempDir private Path home;

  @BeforeEach
  void unpack() throws IOException {
    Path library = Project.root().resolve("examples/kv/bin/lib.sh");
    // Where the scripts look for it. A VERSION file keeps them from building.
    Files.copy(library, file("examples/kv/bin/lib.sh"));
    Files.createFile(file("examples/kv/VERSION"));
    Files.createFile(file("examples/kv/lib/classes.jsa"));
    Files.copy(
        Project.root().resolve("maelstrom/simulator/jvm.options"),
        file("examples/kv/conf/simulate.options"));
    Files.writeString(file("jdk/release"), "JAVA_VERSION=\"25\"\n");
    Path java = Files.writeString(file("jdk/bin/java"), "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Files.writeString(file("z options"), "# it's ours\r\n\"-XX:+UseZGC\"\r\n");
    Files.writeString(file("nested"), "-XX:Flags=flags");
    Files.writeString(file("flags"), "+PrintGC\n+UseZGC\n");
  }

  @ParameterizedTest
  @CsvSource({
    KV + ", run, G1",
    "examples/counter/bin/counter, 1, G1",
    "examples/ledger/bin/ledger, member, G1",
    "examples/jobs/bin/jobs, host, G1",
    "examples/kv/bin/balsa-cluster, status, Serial",
    "examples/bench/bin/bench, run, Serial",
    "examples/integrations/admin/bin/balsa-admin, run, Serial",
    "maelstrom/bin/maelstrom, run, Serial",
    "maelstrom/bin/maelstrom-node, run, Serial",
    "maelstrom/bin/simulate, run, Serial",
    "raft-storage-wal/bin/wal, run, Serial"
  })
  void eachScriptSelectsACollectorUnlessTheUserHas(String script, String verb, String collector)
      throws IOException {
    String option = "-XX:+Use" + collector + "GC";
    assertThat(run("BALSA_JAVA_OPTS=", script, verb)).contains(option);
    assertThat(run("JAVA_TOOL_OPTIONS=-XX:+UseParallelGC", script, verb)).doesNotContain(option);
  }

  @Test
  void theSnapshotCommandSurvivesAFullHeapToNameTheHeapThatItNeeds() throws IOException {
    assertThat(run("BALSA_JAVA_OPTS=", KV, "snapshot"))
        .contains("snapshot")
        .doesNotContain("-XX:+ExitOnOutOfMemoryError");
  }

  @Test
  void adminToolKeepsTheOptimizingCompilerOnlyToMoveData() throws IOException {
    String tool = "examples/integrations/admin/bin/balsa-admin";
    assertThat(run("BALSA_JAVA_OPTS=", tool, "status")).contains(QUICK);
    assertThat(run("BALSA_JAVA_OPTS=", tool, "backup"))
        .doesNotContain(QUICK)
        .anyMatch(word -> word.contains("CompileThresholdScaling,com.sun.crypto.provider."));
  }

  @ParameterizedTest
  @CsvSource({
    "BALSA_JAVA_OPTS=-XX:+UseSerialGC, -XX:+UseG1GC",
    "_JAVA_OPTIONS=-XX:+AggressiveHeap, -XX:+UseG1GC",
    "JDK_JAVA_OPTIONS=\"@z options\", -XX:+UseG1GC",
    "BALSA_JAVA_OPTS=-XX:VMOptionsFile=nested, -XX:+UseG1GC",
    "BALSA_JAVA_OPTS=-Xmx131072k, -XX:MaxNewSize",
    "JAVA_TOOL_OPTIONS=-XX:MaxGCPauseMillis=9, -XX:MaxGCPauseMillis",
    "JAVA_TOOL_OPTIONS=-XX:-ExitOnOutOfMemoryError, -XX:+ExitOnOutOfMemoryError",
    "JDK_JAVA_OPTIONS=-Dio.netty.jfr.enabled=true, -Dio.netty.jfr",
    "JAVA_TOOL_OPTIONS=-Xshare:on, -XX:SharedArchiveFile",
    "BALSA_JAVA_OPTS=-XX:AOTCache=a, -XX:SharedArchiveFile",
    "JAVA_TOOL_OPTIONS=-XX:SharedArchiveFile=a, -XX:SharedArchiveFile"
  })
  void aUsersOptionReplacesTheDefault(String variable, String dropped) throws IOException {
    assertThat(run("BALSA_JAVA_OPTS=-Xmx16g", KV, "run"))
        .anyMatch(word -> word.startsWith(dropped));
    assertThat(run(variable, KV, "run"))
        .noneMatch(word -> word.startsWith(dropped) || word.startsWith("-Xshare"));
  }

  @ParameterizedTest
  @CsvSource({
    KV + ", run, 1, '', " + INLINE_LESS,
    KV + ", run, 3, '', ''",
    KV + ", '" + LOCAL + "', 2, '', " + QUICK,
    KV + ", '-initial-cluster " + LOCAL_PEERS + " --initial-cluster-state=new', 2, '', " + QUICK,
    KV + ", '" + LOCAL + "', 3, '', ''",
    KV + ", '--initial-cluster=a=http://localhost:1,b=http://localhost:2', 2, '', " + INLINE_LESS,
    KV + ", '--initial-cluster=a=http://localhost:1,b=http://localhost:2', 1, '', " + QUICK,
    KV
        + ", '--initial-cluster=a=http://a:1,b=http://localhost.b:1,c=http://c:1', 1, '', "
        + INLINE_LESS,
    KV
        + ", '--listen-client-urls=http://localhost:1 --listen-peer-urls=http://localhost:2', 1, '', "
        + INLINE_LESS,
    KV + ", '" + LOCAL + " --listen-client-urls=https://localhost:4', 1, '', " + INLINE_LESS,
    KV + ", '" + LOCAL + " --config-file', 2, '', " + INLINE_LESS,
    KV + ", '" + LOCAL + "', 2, -XX:TieredStopAtLevel=4, " + INLINE_LESS,
    KV + ", '" + LOCAL + "', 2, -XX:-TieredCompilation, " + INLINE_LESS,
    KV + ", '" + LOCAL + "', 2, -XX:MaxInlineLevel=9, -XX:FreqInlineSize=50",
    "examples/counter/bin/counter, 1, 2, '', " + INLINE_LESS,
    "examples/ledger/bin/ledger, member, 2, '', " + INLINE_LESS,
    "examples/jobs/bin/jobs, host, 2, '', " + INLINE_LESS,
    "examples/jobs/bin/jobs, host, 16, '', ''"
  })
  void serversChooseCompilerOptionsByTheirCpus(
      String script, String verb, int cpus, String own, String expected) throws IOException {
    String variable = "JAVA_TOOL_OPTIONS=-XX:ActiveProcessorCount=" + cpus + " " + own;
    assertThat(
            run(variable, script, verb).stream()
                .filter(word -> word.matches("-XX:(TieredStop|FreqInline|MaxInline).*"))
                .collect(Collectors.joining(" ")))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "0::/, cpu.max, max 100000, 8",
    "0::/, cpu.max, 150000 100000, 2",
    "0::/, cpu.max, 1600000 100000, 8",
    "0::/system.slice/kv.service, system.slice/cpu.max, 50000 100000, 1",
    "'3:cpu,cpuacct:/docker/a', cpu/cpu.cfs_quota_us, 300000, 3",
    "'3:cpu,cpuacct:/', cpu/cpu.cfs_quota_us, -1, 8",
    "3:cpuset:/, cpu/cpu.cfs_quota_us, 100000, 8"
  })
  void aQuotaLimitsTheCpus(String cgroup, String name, String quota, String cpus)
      throws IOException {
    Files.writeString(file("proc/self/cgroup"), cgroup + "\n");
    Files.writeString(file("sys/fs/cgroup/cpu/cpu.cfs_period_us"), "100000\n");
    Files.writeString(file("sys/fs/cgroup/" + name), quota + "\n");
    String commands =
        ". examples/kv/bin/lib.sh; nproc() { echo 8; }; balsa_count_cpus .; echo $BALSA_CPUS";
    assertThat(Shell.in(home, "bash", "-euc", commands).succeeds().out()).isEqualTo(cpus + "\n");
  }

  @Test
  void optionsAreNotExpandedAndCommentsChooseNothing() throws IOException {
    Files.createFile(file("-Da=b"));
    Files.writeString(file("comment"), "# -XX:+UseZGC\n");
    assertThat(run("BALSA_JAVA_OPTS=-Da=* @comment", KV, "run")).contains("-Da=*", "-XX:+UseG1GC");
  }

  @Test
  void aRelativeJavaHomeHoldsInOtherDirectories() {
    String commands = ". examples/kv/bin/lib.sh; cd /; \"$BALSA_JAVA\" ran";
    assertThat(Shell.in(home, "env", "JAVA_HOME=jdk", "bash", "-euc", commands).succeeds().out())
        .isEqualTo("ran\n");
  }

  private List<String> run(String variable, String script, String verb) throws IOException {
    Files.writeString(file(script), Files.readString(Project.root().resolve(script)));
    return Shell.in(
            home,
            "env",
            "-i",
            "PATH=" + System.getenv("PATH"),
            "JAVA_HOME=" + home.resolve("jdk"),
            "BALSA_CACHE_DIR=",
            variable,
            "bash",
            script,
            verb,
            "argument")
        .succeeds()
        .out()
        .lines()
        .toList();
  }

  private Path file(String name) throws IOException {
    Path file = home.resolve(name);
    Files.createDirectories(file.getParent());
    return file;
  }
}
