// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.util.Throwables.getStackTrace;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.MajorityFounding;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One group with real logs and databases, on the test's thread and in virtual time. Members 1 to 3
 * found it, and each can have a build of its own.
 */
final class Cluster implements AutoCloseable {
  private static final Members FOUNDERS = Members.of("1=m1", "2=m2", "3=m3");

  /** For the following starts. */
  Consumer<NodeOptions.Builder> options = NodeOptions.Builder::preset;

  boolean isFoundedByMajority;
  int maxFeatureLevel = RaftHost.supportedFeatureLevel();

  final Map<Long, TypedMachine<String, Long>> machines = new TreeMap<>();
  private final Map<Long, RaftNode<Applied<Long>>> nodes = new TreeMap<>();
  private final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final Path directory;
  private long nanos = Duration.ofDays(1).toNanos();

  Cluster(Path directory) {
    this.directory = directory;
  }

  WalConfig log(long id) {
    return WalConfig.of(directory.resolve("wal" + id))
        .withSegmentBytes(1 << 20)
        .withSpareExecutor(Runnable::run);
  }

  Path databases(long id) {
    return directory.resolve("machines" + id);
  }

  Path releaseRecord(long id) {
    return databases(id).resolve("group-1/checkpoints/balsa.release");
  }

  /** Starts or restarts the founders, one after the other. */
  void deploy(Supplier<TypedMachine<String, Long>> build) throws IOException {
    for (long id = 1; id <= 3; id++) {
      start(id, build.get());
    }
    tick(40);
  }

  /** Starts or restarts a member. If that is refused, the member stays down. */
  void start(long id, TypedMachine<String, Long> machine) throws IOException {
    stop(id);
    if (!Wal.isFormatted(log(id))) {
      Wal.format(log(id), 77, id, new Random(id));
    }
    var transport = network.transport("m" + id);
    Wal wal = Wal.open(log(id));
    RaftHost host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .maxFeatureLevel(maxFeatureLevel)
            .storage(wal)
            .machineDirectory(databases(id))
            .transport(transport)
            .options(options)
            .build();
    if (isFoundedByMajority) {
      MajorityFounding.allow(host, 1);
    }
    try {
      nodes.put(id, id <= 3 ? host.group(1, machine, FOUNDERS) : host.join(1, machine, FOUNDERS));
      host.start();
      machines.put(id, machine);
    } catch (IOException | RuntimeException e) {
      nodes.remove(id);
      transport.close();
      wal.close();
      throw e;
    }
  }

  /** The value of node.accept-release that a refusal has printed. */
  static String settingIn(Throwable refusal) {
    Matcher setting =
        Pattern.compile("accept-release=(\\p{XDigit}{16})").matcher(getStackTrace(refusal));
    assertThat(setting.find()).as("a setting in %s", refusal).isTrue();
    return setting.group(1);
  }

  /** Adds member 4 as a learner. */
  void join(TypedMachine<String, Long> machine) throws IOException {
    start(4, machine);
    await(leader().changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    tick(40);
  }

  RaftNode<Applied<Long>> node(long id) {
    return nodes.get(id);
  }

  RaftNode<Applied<Long>> leader() {
    await(node(1).readIndex());
    return node(node(1).status().leader());
  }

  TypedGroup<String, Long, TypedMachine<String, Long>> group(long id) {
    return TypedGroup.of(node(id), machines.get(id));
  }

  /** Returns the rule that has run the command on this member. */
  long write(long id, String name) {
    return await(group(id).proposeOnce(name, name)).value();
  }

  List<String> rows(long id) {
    return await(group(id).read(Shops::rows));
  }

  void raise(int version) {
    await(leader().raiseApplicationVersion(version));
    tick(10);
  }

  Backup backUp() throws IOException {
    Path file = directory.resolve("backup.tar.gz");
    try (GroupImage image = await(RunningNode.of(node(1)).capture());
        BackupWriter writer = BackupWriter.to(file)) {
      writer.add(image);
      writer.finish();
    }
    return Backup.open(file);
  }

  /** As {@code status} gets them. */
  private List<HostReport> reports() {
    tick(30);
    return nodes.values().stream()
        .map(node -> assertDoesNotThrow(() -> HostReport.decode(HostReport.of(node).encode())))
        .toList();
  }

  List<Problem> problems() {
    return Diagnosis.of(reports(), List.of()).problems();
  }

  List<String> notices() {
    return Diagnosis.notices(reports());
  }

  <T> T await(CompletableFuture<T> future) {
    until(future::isDone);
    return future.join();
  }

  void until(BooleanSupplier isDone) {
    for (int ticks = 0; !isDone.getAsBoolean(); ticks++) {
      assertThat(ticks).as("ticks of waiting").isLessThan(2_000);
      tick(1);
    }
  }

  void tick(int count) {
    for (int i = 0; i < count; i++) {
      nanos += NodeOptions.DEFAULTS.tick().toNanos();
      for (int work = 1; work > 0; ) {
        work = network.deliverAll();
        for (RaftNode<?> node : nodes.values()) {
          work += node.host().agents().stream().mapToInt(Agent::doWork).sum();
        }
      }
    }
  }

  void stop(long id) {
    if (nodes.containsKey(id)) {
      node(id).host().shutdown();
      until(node(id).host().terminated()::isDone);
      nodes.remove(id);
    }
  }

  @Override
  public void close() {
    List.copyOf(nodes.keySet()).forEach(this::stop);
  }
}
