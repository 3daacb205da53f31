// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.backup.SnapshotCommand;
import dev.balsa.examples.kv.e2e.Client;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.Running;
import dev.balsa.examples.kv.e2e.StoredLog;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.MemberConfig;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.StartException;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/** A key-value member's directory and backup, with history, leases, users, roles and a learner. */
final class KvScenario implements Scenario {
  private final Path home;
  private final String peerUrl;
  private final String endpoint;
  private final String learnerUrl;
  private final Client client;
  private Runnable stop = () -> {};

  KvScenario(Path home, List<String> addresses) {
    this.home = home;
    peerUrl = "http://" + addresses.get(0);
    endpoint = addresses.get(1);
    learnerUrl = "http://" + addresses.get(2);
    client = new Client(endpoint);
  }

  /** Stores every kind of state twice: in a snapshot, and in the log after it. */
  @Override
  public void fill(Build writer, int round) throws Exception {
    start(writer, "member");
    if (round == 1) {
      Waits.await("a member of " + writer, client::serves);
      RootSession.enableAuthentication(client);
      RootSession.open(client).addLearner(learnerUrl);
    }
    RootSession session = RootSession.open(client);
    session.fill("in-snapshot-" + round);
    long applied = session.appliedIndex();
    Waits.await(
        "a snapshot",
        () -> {
          session.delete("absent");
          return StoredLog.snapshotIndex(home.resolve("member")) >= applied;
        });
    session.fill("in-log-" + round);

    List<String> contents = session.contents();
    assertThat(contents).filteredOn(line -> line.startsWith("lease")).hasSize(2 * round);
    assertThat(contents).filteredOn(line -> line.startsWith("user")).hasSize(2 * round + 1);
    assertThat(contents).filteredOn(line -> line.startsWith("revision")).hasSize(14 * round + 1);
    assertThat(session.membership()).filteredOn(line -> line.startsWith("member")).hasSize(2);
    Files.writeString(home.resolve("contents.txt"), String.join("\n", contents));
    Files.writeString(home.resolve("members.txt"), String.join("\n", session.membership()));
    session.saveBackup(home.resolve("backup.db"));
    stopMember();
  }

  @Override
  public void verify(Build reader, int round) throws Exception {
    // With the founding flags, the member refuses a directory whose cluster id differs from theirs.
    start(reader, "member");
    RootSession session = RootSession.open(client);
    assertStored("contents.txt", session.contents());
    assertStored("members.txt", session.membership());

    restore(reader);
    start(reader, "restored");
    assertStored("contents.txt", RootSession.open(client).contents());
    stopMember();
    Cluster.deleteTree(home.resolve("restored"));
  }

  private void assertStored(String file, List<String> lines) throws IOException {
    assertThat(String.join("\n", lines)).as(file).isEqualTo(Files.readString(home.resolve(file)));
  }

  private void restore(Build build) {
    List<String> arguments =
        new ArrayList<>(List.of("restore", home.resolve("backup.db").toString()));
    arguments.addAll(foundingFlags("restored"));
    arguments.add("--bump-revision=0"); // the stored contents include the history
    if (build == Build.THIS_JVM) {
      assertThat(SnapshotCommand.run(arguments.toArray(String[]::new), name -> null)).isZero();
    } else {
      arguments.add(0, "snapshot");
      build.run(arguments.toArray(String[]::new)).succeeds();
    }
  }

  private List<String> foundingFlags(String directory) {
    return List.of(
        "--name=one",
        "--data-dir=" + home.resolve(directory),
        "--initial-cluster=one=" + peerUrl,
        "--initial-cluster-token=" + directory);
  }

  private void start(Build build, String directory) throws StartException {
    stopMember();
    List<String> flags = new ArrayList<>(foundingFlags(directory));
    flags.add("--listen-client-urls=http://" + endpoint);
    flags.add("--advertise-client-urls=http://" + endpoint);
    flags.add("--listen-peer-urls=" + peerUrl);
    flags.add("--initial-advertise-peer-urls=" + peerUrl);
    flags.add("--snapshot-count=100");
    if (build == Build.THIS_JVM) {
      CommandLine parser = ServerCommand.parser(Map.of("ETCD_WAL_SEGMENT_MIB", "1")::get);
      parser.parseArgs(flags.toArray(String[]::new));
      ServerCommand command = parser.getCommand();
      MemberConfig config = command.call();
      command.prepareDataDirectory();
      stop = KvMember.start(config)::close;
    } else {
      flags.addAll(0, build.member());
      stop = Running.command(flags.toArray(String[]::new))::close;
    }
  }

  private void stopMember() {
    stop.run();
    stop = () -> {};
  }

  @Override
  public void close() {
    client.close();
    stopMember();
  }
}
