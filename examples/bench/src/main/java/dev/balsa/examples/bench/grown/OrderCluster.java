// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.remote.RemoteClient;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Three processes on SQLite with a table of orders. Members are numbered from 0. */
@NullMarked
final class OrderCluster implements Closeable {
  static final int MEMBERS = 3;
  final MemberJvm[] members = new MemberJvm[MEMBERS];
  private final Path directory;
  private final String classPath;
  private final String founders = String.join(",", MemberJvm.reserveAddresses(MEMBERS));
  private final List<String> addresses =
      Stream.generate(() -> "127.0.0.1:" + Ports.reserve(1)).limit(MEMBERS).toList();

  OrderCluster(Path directory, String classPath) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.classPath = classPath;
  }

  /** Commands would take hours, so the members get copies of one file while they are stopped. */
  void startFilled(int orders) throws IOException, InterruptedException {
    startAll();
    stopAll();
    try {
      Orders.fill(databaseOf(0), orders);
    } catch (SQLException e) {
      throw new IOException("cannot fill the database: " + e.getMessage(), e);
    }
    for (int member = 0; member < MEMBERS; member++) {
      Path file = databaseOf(member);
      Files.deleteIfExists(Path.of(file + "-wal"));
      Files.copy(databaseOf(0), file, StandardCopyOption.REPLACE_EXISTING);
      try (FileChannel written = FileChannel.open(file, StandardOpenOption.WRITE)) {
        written.force(true);
      }
    }
    startAll();
  }

  /** The system may have dropped these files from its cache while another cluster had its turn. */
  void cacheDatabases() throws IOException {
    for (int member = 0; member < MEMBERS; member++) {
      var _ = Files.copy(databaseOf(member), OutputStream.nullOutputStream());
    }
  }

  Path databaseOf(int member) {
    return MemberJvm.directory(directory, member + 1).resolve("machines/group-1/data/state.sqlite");
  }

  private void startAll() throws IOException, InterruptedException {
    for (int member = 0; member < MEMBERS; member++) {
      start(member);
    }
    try (var client = newClient(Duration.ofMinutes(5))) {
      // After a command, the founding adds no entry that only some members could have.
      var _ = client.execute(new Orders.Place(UUID.randomUUID(), 0)).get(5, TimeUnit.MINUTES);
    } catch (ExecutionException | TimeoutException e) {
      throw new BenchException("the members do not serve: " + e);
    }
    for (MemberJvm member : members) {
      Questions.await("the members to serve", () -> member.ask("serves") == 1);
    }
  }

  void start(int member) throws IOException {
    // With a short log, a member that was away needs a checkpoint. Checks run only as a step.
    List<String> settings =
        List.of(
            "--members=" + founders,
            "--remote.bind=" + addresses.get(member),
            "--node.trailing-entries=100",
            "--node.state-check-interval=0s");
    members[member] =
        new MemberJvm(
            GrownMember.class.getName(),
            classPath,
            member + 1,
            directory,
            List.of(MemberJvm.heapOption(256)),
            settings);
  }

  RemoteClient<Orders.Place, Long, Orders.Query, Long> newClient(Duration timeout, int first) {
    return RemoteClient.builder(addresses.get(first)).timeout(timeout).build(Orders.PROTOCOL);
  }

  RemoteClient<Orders.Place, Long, Orders.Query, Long> newClient(Duration timeout) {
    return newClient(timeout, 0);
  }

  /** The mean of a counter in Linux's /proc/PID/io over the members; not a number elsewhere. */
  double io(String counter) {
    double sum = 0;
    try {
      for (MemberJvm member : members) {
        for (String line : Files.readAllLines(Path.of("/proc/" + member.process().pid() + "/io"))) {
          if (line.startsWith(counter)) {
            sum += Double.parseDouble(line.substring(line.indexOf(' ')));
          }
        }
      }
    } catch (IOException e) {
      return Double.NaN;
    }
    return sum / MEMBERS;
  }

  private void stopAll() {
    Stream.of(members).filter(Objects::nonNull).forEach(MemberJvm::close);
  }

  @Override
  public void close() throws IOException {
    stopAll();
    LocalCluster.deleteTree(directory);
  }
}
