// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs rollout.sh against a kubectl that keeps each pod's revision and readiness in a file. */
@Tag("slow")
@Timeout(120)
@DisabledOnOs(OS.WINDOWS)
class RolloutTest {
  private static final String KUBECTL =
      """
      #!/bin/sh
      pod=${2#pod/}
      replace() { echo "new $NEW_POD_IS_READY" >"$1"; printf '%s ' "$2:$1" >>replaced; }
      case $* in
        delete*) replace "$pod" delete ;;
        create*) cat >/dev/null; replace "$(basename "${3%/eviction}")" evict ;;
        *revision-hash*) cut -d' ' -f1 "$pod" ;;
        *phase*)
          case $(cut -d' ' -f3 "$pod") in
            pending) echo 'Pending  ' ;;
            crashed) echo 'Running false False' ;;
            lost) echo 'Running true True' ;;
            *) echo 'Running true False' ;;
          esac ;;
        *conditions*) cut -d' ' -f2 "$pod" ;;
        *availableReplicas*) cat jobs-* | grep -c True ;;
        *updateRevision*) echo new ;;
        *updateStrategy*) echo OnDelete ;;
        *spec.replicas*) echo 3 ;;
        *eneration* | *maxUnavailable* | *namespace*) echo 1 ;;
        *) exit 1 ;;
      esac
      """;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "old True;old True;old True,   True,  0, evict:jobs-2 evict:jobs-1 evict:jobs-0",
    "old False;old True;old True,  True,  0, delete:jobs-0 evict:jobs-2 evict:jobs-1",
    "old False;old False;old False, True, 0, delete:jobs-2 delete:jobs-1 delete:jobs-0",
    "old False;old True;old True,  False, 1, delete:jobs-0",
    "old True;old True;old True,   False, 1, evict:jobs-2",
    "old False pending;old True;old False, True, 0, delete:jobs-0 delete:jobs-2 evict:jobs-1",
    "old False crashed;old True;old False, False, 1, delete:jobs-0",
    "old False lost;old False;old False, False, 1, delete:jobs-0",
    "old False;old True;old False, True,  1, ''",
    "new False;old True;old True,  True,  1, ''",
    "old True;old False;new False, True,  1, ''",
    "new False;new True;new True,  True,  1, ''"
  })
  void noPodThatMayVoteIsStoppedBesideASickOne(
      String pods, String isReady, int status, String replaced) throws Exception {
    String[] states = pods.split(";", -1);
    for (int pod = 0; pod < states.length; pod++) {
      Files.writeString(directory.resolve("jobs-" + pod), states[pod] + "\n");
    }
    Path log = Files.createFile(directory.resolve("replaced"));
    assertThat(
            Files.writeString(directory.resolve("kubectl"), KUBECTL).toFile().setExecutable(true))
        .isTrue();
    Path script = Path.of("../distribution/src/deploy/rollout.sh").toAbsolutePath();
    ProcessBuilder builder =
        new ProcessBuilder("bash", script.toString(), "jobs")
            .directory(directory.toFile())
            .redirectErrorStream(true);
    builder.environment().put("PATH", directory + File.pathSeparator + System.getenv("PATH"));
    builder.environment().put("NEW_POD_IS_READY", isReady);
    builder.environment().put("ROLLOUT_SECONDS", "1");
    Process rollout = builder.start();
    String output = new String(rollout.getInputStream().readAllBytes(), UTF_8);

    assertThat(rollout.waitFor()).as(output).isEqualTo(status);
    assertThat(Files.readString(log).strip()).as(output).isEqualTo(replaced);
  }
}
