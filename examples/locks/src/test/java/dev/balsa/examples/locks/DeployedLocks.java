// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.raft.testkit.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the shell blocks of the pages that continue docs/4-operate/deployment.md, on free ports. */
record DeployedLocks(Path directory) {
  private static final Pattern PORT = Pattern.compile("127\\.0\\.0\\.1:7([124])0(\\d|\\$1|\\$id)");

  /** Stands in for the tutorial's project: the build replaces its main by the sharded one. */
  private static final String PROJECT =
      """
      set -ex
      main=LockService
      mvn() { main=ShardedLockService; }
      jvm=("$JAVA" $JAVA_OPTS -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$TEST_CLASS_PATH")
      java() {
        if [[ $1 = *Client ]]; then "${jvm[@]}" "dev.balsa.examples.locks.$1" "${@:2}"; return; fi
        exec "${jvm[@]}" "${@/#LockService/dev.balsa.examples.locks.$main}" --wal.segment-bytes=1MB
      }
      tool() { "${jvm[@]}" -Dorg.slf4j.simpleLogger.defaultLogLevel=off "$ADMIN" "$@"; }
      # On a busy machine, status can meet an election or a replica that still catches up.
      balsa-admin() {
        [ "${*: -1}" = status ] || { tool "$@"; return; }
        for try in 1 2 3 4 5 6 7 8 9; do ! tool "$@" || return 0; sleep 2; done
        return 1
      }
      wait() { builtin wait "$@" || [ $? = 143 ]; }
      trap 'kill -KILL $(jobs -p)' EXIT
      """;

  static String page(String name) throws IOException {
    return Files.readString(Path.of("../../docs/4-operate", name));
  }

  static String blocks(String text, String language) {
    return Pattern.compile("(?ms)^ *```" + language + "\n(.*?)^ *```")
        .matcher(text)
        .results()
        .map(block -> block.group(1))
        .collect(Collectors.joining());
  }

  static boolean isInstalled(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
  }

  /** Founds the lock service, and runs these steps. Returns all output. */
  String deployAndRun(String steps) throws Exception {
    assumeTrue(isInstalled("openssl") && isInstalled("curl"), "needs openssl and curl");
    String deployment = page("deployment.md");
    // .ci/archetype checks the section on generated projects, which comes first.
    int start = deployment.indexOf("## Create the certificates");
    deployment = deployment.substring(start, deployment.indexOf("This client queues"));
    StringBuilder script = new StringBuilder(PROJECT);
    for (int port = 100; port <= 410; port++) {
      if (port % 100 >= 1 && port % 100 <= 6 && port / 100 != 3) {
        script.append("port[%s]=%s\n".formatted(port, FreePorts.port()));
      }
    }
    script
        .append("cat >locks.properties <<END\n" + blocks(deployment, "properties") + "END\n")
        .append(blocks(deployment, "sh"))
        .append(steps);
    Files.writeString(
        directory.resolve("page.sh"),
        PORT.matcher(script).replaceAll("127.0.0.1:\\${port[$10$2]}"));
    return run("bash", "page.sh");
  }

  String run(String... command) throws Exception {
    Path log = directory.resolve("output");
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder
        .environment()
        .put("JAVA", Path.of(System.getProperty("java.home"), "bin", "java").toString());
    builder.environment().put("TEST_CLASS_PATH", System.getProperty("java.class.path"));
    builder.environment().put("ADMIN", "dev.balsa.admin.AdminTool");
    builder.environment().put("no_proxy", "*");
    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      process.getOutputStream().close(); // a command that asks must fail, and not wait
      boolean hasEnded =
          process.waitFor(Integer.getInteger("page.seconds", 1000), TimeUnit.SECONDS);
      String output =
          Files.readString(log).replace(System.getProperty("java.class.path"), "CLASSES");
      System.out.print(output);
      assertThat(hasEnded && process.exitValue() == 0)
          .as(output.substring(Math.max(0, output.length() - 2000)))
          .isTrue();
      return output;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
