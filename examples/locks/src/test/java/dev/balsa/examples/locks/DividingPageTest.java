// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.examples.locks.DeployedLocks.blocks;
import static dev.balsa.examples.locks.DeployedLocks.page;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.RemoteClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the shell blocks of docs/4-operate/dividing.md on a converted service. At each step, the
 * tool and a host are killed first. At the end all hosts restart, with {@code -Dolder.jars=DIR} on
 * the jars of an earlier release.
 */
@Tag("extended")
@Tag("slow")
@EnabledOnOs({OS.LINUX, OS.MAC})
class DividingPageTest {
  /** The locks a, b, d and e are in four different parts. */
  private static final String REQUESTS = " k1 ann a k2 bob b k3 dan d k4 eve e ";

  private static final String FROZEN_REQUEST = "k5 zoe a\n";

  /** Runs each command of the pause twice, and kills the first attempt. */
  private static final String FAULTS =
      """
      mvn() { main=DivisibleLocks; }
      interrupt() { # HOST OUTPUT ARGUMENT...: kills the tool and the host at that output, or in a backup
        : >first.log
        (exec "${jvm[@]}" "$ADMIN" "${@:3}" >first.log 2>&1) &
        local first=$!
        { set +x; } 2>/dev/null
        while kill -0 $first 2>/dev/null && ! grep -q "$2" first.log; do
          [ ! -e divided.tar.partial ] || break
          sleep 0.05
        done
        set -x
        kill -KILL $first ${pid[$1]} || true
        builtin wait $first ${pid[$1]} || true
        cat first.log
        rm -f divided.tar.partial
        start_host $1
        await_ready $1 || true # a host with an interrupted copy need not be ready
      }
      balsa-admin() {
        case "$*" in
          *Freeze*)
            interrupt 1 . "$@"
            tool --timeout 5m "$@" 2>freeze.log || grep "frozen with the id $freeze" freeze.log
            java DividingPageTest\\$OldClient 127.0.0.1:7201 k5 zoe a
            return ;;
          *'create 2'*) interrupt 2 sending "$@" ;;
          *'create 3'*) interrupt 4 'stores the copy' "$@" ;;
          *'create 4'*) interrupt 5 'waiting until' "$@" ;;
          *'--group 2 Keep'*) interrupt 6 . "$@" ;;
          *'backup divided'*) interrupt 4 . "$@" ;;
          *'--group 1 Keep'*) interrupt 3 . "$@" ;;
          *status) for try in 1 2 3 4 5 6 7 8 9; do ! tool "$@" || return 0; sleep 2; done ;;
        esac
        tool --timeout 5m "$@"
      }
      """;

  private static final String RESTART =
      """
      for id in 1 2 3 4 5 6; do stop_member $id; done
      if [ -n "$older" ]; then jvm[${#jvm[@]} - 1]="$classes:$older/*"; fi
      for id in 1 2 3 4 5 6; do start_host $id; done
      for id in 1 2 3 4 5 6; do await_ready $id; done
      """;

  @TempDir Path directory;

  /** A client of the tutorial's service. It takes the arguments of {@link RoutingClient}. */
  static final class OldClient {
    public static void main(String[] args) throws Exception {
      var builder = RemoteClient.builder(args[0]).timeout(Duration.ofMinutes(5));
      builder.tls(Path.of("app.crt"), Path.of("app.key"), Path.of("members-ca.crt"));
      try (var client = builder.build(Locks.PROTOCOL)) {
        for (int i = 1; i + 2 < args.length; i += 3) {
          var acquire = new Locks.Acquire(args[i + 1], args[i + 2], 3600);
          long token = client.proposeOnce(args[i], acquire).get().value();
          long holder = client.query(acquire.lock()).get();
          System.out.println(args[i] + ": token " + token + ", holder " + holder);
        }
      } catch (ExecutionException e) {
        System.out.println("rejected as " + RaftException.from(e).code());
      }
    }
  }

  @Test
  void aConvertedServiceIsDividedOntoOtherHostsThroughKills() throws Exception {
    String growing = page("growing.md");
    String route = "java RoutingClient 127.0.0.1:7201" + REQUESTS + FROZEN_REQUEST;
    String output =
        new DeployedLocks(directory)
            .deployAndRun(
                "older='%s' classes='%s'\n"
                        .formatted(
                            System.getProperty("older.jars", ""),
                            Path.of("target/test-classes").toAbsolutePath())
                    + ("java DividingPageTest\\$OldClient 127.0.0.1:7201" + REQUESTS + "\n")
                    + blocks(growing.substring(0, growing.indexOf("Create the new shards")), "sh")
                    + FAULTS
                    + blocks(page("dividing.md"), "sh")
                    + route
                    + RESTART
                    + route.replace("\n", " k6 max b\n"));

    assertThat(List.of("a", "b", "d", "e"))
        .map(RoutingClient::shardOf)
        .containsExactlyInAnyOrder(1L, 2L, 3L, 4L);
    assertThat(output).contains("rejected as frozen", "6 of 6 hosts answer, and run 5 groups");
    for (String key : List.of("k1", "k2", "k3", "k4")) {
      List<MatchResult> answers = answers(output, key);
      assertThat(answers).map(MatchResult::group).hasSize(3).containsOnly(answers.get(0).group());
    }
    assertQueuesBehind(output, "k5", "k1", 2);
    assertQueuesBehind(output, "k6", "k2", 1);
  }

  private static List<MatchResult> answers(String output, String key) {
    return Pattern.compile("(?m)^" + key + ": token (\\d+), holder (\\d+)$")
        .matcher(output)
        .results()
        .toList();
  }

  private static void assertQueuesBehind(String output, String key, String earlier, int count) {
    String holder = answers(output, earlier).get(0).group(1);
    List<MatchResult> answers = answers(output, key);
    assertThat(answers).map(MatchResult::group).hasSize(count).containsOnly(answers.get(0).group());
    assertThat(answers.get(0).group(2)).isEqualTo(holder);
    assertThat(Long.parseLong(answers.get(0).group(1))).isGreaterThan(Long.parseLong(holder));
  }
}
