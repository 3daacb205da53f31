// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.TestCluster;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** {@code create --from}, and what a copy means for backups and restores. */
@Tag("slow")
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
class CreateCommandTest {
  private static final long FORBIDDEN = 13;

  @TempDir Path directory;
  private final TestCluster cluster = new TestCluster();

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void start(int hosts) throws Exception {
    cluster.start(
        directory,
        hosts,
        true,
        server ->
            server.authorizer(
                (caller, action, group) -> action != Action.ADMINISTER || group != FORBIDDEN));
    admin("create 1 --hosts 1").exits(0);
  }

  private String options() {
    return " --endpoints " + cluster.host(1).address + " --timeout 2m";
  }

  private Invocation admin(String command) {
    return Invocation.of(command + options());
  }

  private long add(long shard, String key, long amount) throws Exception {
    try (var client =
        RemoteClient.builder(cluster.host(1).address)
            .timeout(Duration.ofMinutes(2))
            .build(TestCluster.PROTOCOL)) {
      return client.proposeOnce(shard, key, amount).get().result();
    }
  }

  @Test
  void copiesAShardToOtherHostsOnce() throws Exception {
    start(3);
    add(1, "first", 5);

    Invocation copy = admin("create 2 --from 1 --hosts 3,2").exits(0);
    assertThat(copy.out()).contains("created shard 2 as a copy of shard 1");
    assertThat(copy.err()).contains("shard 2: sending shard 1 to host 2");
    assertThat(add(2, "first", 5)).isEqualTo(5);
    assertThat(add(2, "second", 1)).isEqualTo(6);

    Invocation repeat = admin("create 2 --from 1 --hosts 2,3").exits(0);
    assertThat(repeat.out()).startsWith("copied nothing: shard 2 exists already as a copy");
    assertThat(repeat.err()).doesNotContain("sending");
    assertThat(add(2, "third", 0)).isEqualTo(6);
    assertThat(add(1, "third", 0)).isEqualTo(5);

    cluster.host(3).stop();
    assertThat(admin("create 3 --from 1 --hosts 2,3").exits(1).err())
        .contains("host 3 is unknown or does not answer");
    assertThat(admin("shards --json").column("shard")).containsExactly("1", "2");
  }

  @Test
  void aHostWithoutDatabasesCreatesItsMachineDirectoryForTheUpload() throws Exception {
    cluster.hasMachineDirectories = true;
    start(1);
    assertThat(directory.resolve("machines1")).doesNotExist();

    admin("create 2 --from 1 --hosts 1").exits(0);
    assertThat(directory.resolve("machines1")).isEmptyDirectory();
  }

  @Test
  void refusesBeforeItSendsAnything() throws Exception {
    start(1);
    admin("create 2 --hosts 1").exits(0);
    admin("create 3 --hosts 1").exits(0);
    admin("delete 3 --yes").exits(0);

    assertRefused(1, "create 2 --from 1 --hosts 1", "is no copy");
    assertRefused(1, "create 3 --from 1 --hosts 1", "was deleted");
    assertRefused(1, "create 4 --from 3 --hosts 1", "there is no shard 3 to copy");
    assertRefused(1, "create 4 --from 1 --hosts 1,9", "host 9 is unknown");
    assertRefused(1, "create 0 --from 1 --hosts 1", "must be 1 to");
    assertRefused(1, "create 13 --from 1 --hosts 1", "PERMISSION_DENIED");
    assertRefused(2, "create 1 --from 1 --hosts 1", "must name another shard");
    assertThat(admin("shards").out()).contains("notice: shards [3] are deleted");
    assertThat(admin("shards --json").err()).contains("notice: shards [3] are deleted");
    assertThat(admin("shards --json").column("shard")).containsExactly("1", "2");
  }

  private void assertRefused(int status, String command, String message) {
    assertThat(admin(command).exits(status).err()).contains(message).doesNotContain("sending");
  }

  /** Makes the change when the progress bar first shows that the catalog has been captured. */
  private Invocation backUp(Path file, Runnable change) {
    return tryToBackUp(file, change).exits(0);
  }

  private Invocation tryToBackUp(Path file, Runnable change) {
    StringWriter out = new StringWriter();
    StringWriter err =
        new StringWriter() {
          private boolean isChanged;

          @Override
          public void flush() {
            if (!isChanged && toString().contains("is preparing group 1 ")) {
              isChanged = true;
              change.run();
            }
          }
        };
    Terminal terminal =
        new Terminal(
            new BufferedReader(new StringReader("")),
            new PrintWriter(out),
            new PrintWriter(err),
            new Streams(
                InputStream.nullInputStream(), OutputStream.nullOutputStream(), false, true));
    int status = AdminTool.run(terminal, ("backup --yes " + file + options()).split(" ", -1));
    return new Invocation(status, out.toString(), err.toString());
  }

  @Test
  void aBackupBeginsAgainOnlyIfACopyAppearsWhileItRuns() throws Exception {
    start(1);
    Path file = directory.resolve("all.tar");

    Invocation first = backUp(file, () -> admin("create 2 --hosts 1").exits(0));
    assertThat(first.out()).contains("the catalog and 1 shard ");
    assertThat(first.err()).doesNotContain("beginning again");

    Invocation second = backUp(file, () -> admin("create 3 --from 2 --hosts 1").exits(0));
    assertThat(second.err()).contains("shard 3 was copied or restored", "beginning again");
    assertThat(second.out()).contains("the catalog and 3 shards");

    assertThat(admin("backup --yes --without 3 " + file).exits(0).err()).isEmpty();
  }

  @Test
  void aBackupFailsIfNoHostReportsAShardThatHasAppeared() throws Exception {
    start(3);
    Runnable copyToAHostThatStops =
        () -> {
          admin("create 2 --from 1 --hosts 3").exits(0);
          cluster.host(3).stop();
        };

    // To standard output, so that it does not begin again and wait for that host.
    assertThat(tryToBackUp(Path.of("-"), copyToAHostThatStops).exits(1).err())
        .contains("shard 2 was copied or restored during the backup");
  }

  @Test
  void aCopyThatIsLoadingIsANotice() throws Exception {
    start(1);
    CompletableFuture<Boolean> isStarting = new CompletableFuture<>();
    CompletableFuture<Boolean> mayLoad = new CompletableFuture<>();
    cluster.shardMachines =
        () ->
            new TestCluster.Total() {
              @Override
              protected void restoreState(Long state) {
                isStarting.complete(true);
                mayLoad.join();
                super.restoreState(state);
              }
            };
    var copy = CompletableFuture.supplyAsync(() -> admin("create 2 --from 1 --hosts 1"));
    try {
      isStarting.get();
      assertThat(admin("status").exits(5).out())
          .contains("copying (notice): group 2", "if no tool is running, repeat")
          .doesNotContain("shard-lost", "restore", "delete");
      assertThat(admin("shards --json").column("phase")).containsExactly("READY", "COPYING");
    } finally {
      mayLoad.complete(true);
    }
    copy.get().exits(0);
  }

  @Test
  void restoringAShardWarnsOfShardsThatTheFileLacks() throws Exception {
    start(1);
    String restore = "restore " + directory.resolve("all.tar") + " --shard 1 --replace";
    admin("backup " + directory.resolve("all.tar")).exits(0);
    assertThat(admin(restore).exits(1).err()).contains("not confirmed").doesNotContain("divided");

    admin("create 2 --from 1 --hosts 1").exits(0);
    assertThat(admin(restore).exits(1).err())
        .containsSubsequence("this backup lacks: [2]", "divided", "Type yes");
  }
}
