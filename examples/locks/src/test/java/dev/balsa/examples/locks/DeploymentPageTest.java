// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.testkit.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs shell blocks of docs/4-operate/deployment.md on one member with free ports. */
@Tag("e2e")
@EnabledOnOs({OS.LINUX, OS.MAC})
class DeploymentPageTest {
  private static final Path PAGE = Path.of("../../docs/4-operate/deployment.md");

  /** For curl, which may be missing, and for the member that runs when the reader gets there. */
  @TempDir Path directory;

  @Test
  void aMemberStartsFromItsClassDataArchive() throws Exception {
    Path target = Files.createDirectory(directory.resolve("target"));
    Files.createSymbolicLink(target.resolve("classes"), Path.of("target/classes").toRealPath());
    Files.createSymbolicLink(target.resolve("dependency"), Path.of("target/lib").toRealPath());
    String peer = FreePorts.address();
    String management = FreePorts.address();
    Files.writeString(
        directory.resolve("locks.properties"),
        "balsa.members=1=" + peer + "\nbalsa.wal.segment-bytes=1MB\n");
    String functions =
        firstBlockUnder("Define the commands")
            .replace(
                "LockService", "-Xlog:class+load:file=classes.log " + LockService.class.getName())
            .replace("127.0.0.1:710$1", peer)
            .replace("127.0.0.1:720$1", FreePorts.address())
            .replace("127.0.0.1:740$1", management);
    String standIns =
        """
      curl() {
        until (exec 3<>/dev/tcp/%s; printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3; grep -q ' 200 ' <&3)
        do kill -0 ${pid[1]} || return; sleep 0.5; done 2>/dev/null
      }
      sleep 600 & pid[1]=$!
      """
            .formatted(management.replace(':', '/'));

    String output = run(functions + standIns + firstBlockUnder("Start faster") + "stop_member 1\n");

    assertThat(directory.resolve("classes.log"))
        .as("%s%s", output, Files.readString(directory.resolve("1.log")))
        .content()
        .contains("dev.balsa.remote.RemoteServer source: shared objects file");
  }

  private static String firstBlockUnder(String heading) throws IOException {
    String page = Files.readString(PAGE);
    assertThat(page).contains("## " + heading + "\n");
    int start = page.indexOf("```sh\n", page.indexOf("## " + heading + "\n")) + "```sh\n".length();
    return page.substring(start, page.indexOf("```", start));
  }

  private String run(String script) throws Exception {
    Path output = directory.resolve("output");
    ProcessBuilder shell =
        new ProcessBuilder("bash", "-c", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    String thisJdk = Path.of(System.getProperty("java.home"), "bin") + File.pathSeparator;
    shell.environment().merge("PATH", thisJdk, (path, first) -> first + path);
    Process process = shell.start();
    try {
      assertThat(process.waitFor(3L * DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    return Files.readString(output);
  }
}
