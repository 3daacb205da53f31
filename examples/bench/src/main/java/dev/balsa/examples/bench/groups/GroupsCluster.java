// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.groups;

import dev.balsa.examples.bench.measure.DiskUsage;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Host processes, and the number of groups that they are measured with. */
@NullMarked
final class GroupsCluster implements AutoCloseable {
  private static final int HOSTS = 3;

  /** Groups are awake until after their first election, and awake groups cost CPU time. */
  private static final int MAX_AWAKE = 1_500;

  private static final int BATCH = 250;

  /** The WAL fills so many with zeros in the background, which takes seconds on a busy disk. */
  private static final int SPARE_SEGMENTS = 2;

  final int size;
  private final Path directory;
  private final List<MemberJvm> hosts = new ArrayList<>();
  private long nextId = 1;

  GroupsCluster(int size, Path directory) {
    this.size = size;
    this.directory = directory;
  }

  void start() throws IOException {
    start(GroupsHost.class, HOSTS);
  }

  void start(Class<?> main, int count) throws IOException {
    Files.createDirectories(directory);
    List<String> addresses = MemberJvm.reserveAddresses(count);
    for (int id = 1; id <= count; id++) {
      hosts.add(new MemberJvm(main, id, directory, List.of(), addresses));
    }
  }

  List<MemberJvm> hosts() {
    return hosts;
  }

  /** Returns the first of so many unused group ids. */
  long takeIds(int count) {
    nextId += count;
    return nextId - count;
  }

  long lastId() {
    return nextId - 1;
  }

  /** Creates groups on all hosts, and returns the first id. */
  long create(int count) throws IOException, InterruptedException {
    long first = takeIds(count);
    for (int done = 0; done < count; done += BATCH) {
      Questions.await("new groups to sleep", () -> askAll("awake").getMax() <= MAX_AWAKE - BATCH);
      askAll("create", first + done, Math.min(BATCH, count - done));
    }
    return first;
  }

  /** Waits until all groups sleep, and no leader is being moved to another host. */
  void awaitIdle() throws IOException, InterruptedException {
    Questions.await(
        "all groups to sleep with balanced leaders",
        () -> {
          LongSummaryStatistics leaders = askAll("leaders");
          return leaders.getMax() - leaders.getMin() <= 1 && askAll("awake").getMax() == 0;
        });
  }

  /** Asks all hosts at once. */
  LongSummaryStatistics askAll(Object... words) throws IOException {
    hosts.forEach(host -> host.send(words));
    LongSummaryStatistics answers = new LongSummaryStatistics();
    for (MemberJvm host : hosts) {
      answers.accept(Long.parseLong(host.answer()));
    }
    return answers;
  }

  /** The mean size of the hosts' directories, once they have stopped growing. */
  double diskMegabytes() throws IOException, InterruptedException {
    long bytes = 0;
    for (int id = 1; id <= HOSTS; id++) {
      Path log = MemberJvm.directory(directory, id);
      Questions.await("spare segments in " + log, () -> completeSpares(log) >= SPARE_SEGMENTS);
      bytes += DiskUsage.bytes(log);
    }
    return bytes / 1e6 / HOSTS;
  }

  private static long completeSpares(Path log) throws IOException {
    int segmentBytes = WalConfig.of(log).segmentBytes();
    try (Stream<Path> files = Files.list(log)) {
      return files
          .map(Path::toFile)
          .filter(file -> file.getName().startsWith("spare-") && file.length() >= segmentBytes)
          .count();
    }
  }

  @Override
  public void close() {
    hosts.forEach(MemberJvm::close);
  }
}
