// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.state;

import dev.balsa.examples.bench.measure.DiskUsage;
import dev.balsa.examples.bench.measure.MemberJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Three {@link StateMember} processes. Member 1 leads, and member 3 is the one that is measured.
 */
@NullMarked
final class StateCluster implements AutoCloseable {
  private static final int MEMBERS = 3;
  private static final int KEYS_PER_MEGABYTE = 1_000_000 / RandomValues.VALUE_BYTES;

  /** Enough to pass a snapshot and a segment with the default options. */
  private static final int LOGGED_MEGABYTES = 100;

  final int megabytes;
  private final Path directory;
  private final List<String> arguments = new ArrayList<>();
  private final List<MemberJvm> members = new ArrayList<>();
  private long keys;

  StateCluster(int megabytes, int logMebibytes, Path directory) {
    this.megabytes = megabytes;
    this.directory = directory;
    arguments.add(String.valueOf(logMebibytes << 20));
    arguments.addAll(MemberJvm.reserveAddresses(MEMBERS));
  }

  /**
   * Starts the members and loads the state. The last part passes through the log, so that a restart
   * finds a used one.
   */
  void load() throws IOException {
    Files.createDirectories(directory);
    for (int id = 1; id <= MEMBERS; id++) {
      members.add(start(id));
    }
    long total = (long) megabytes * KEYS_PER_MEGABYTE;
    long logged = Math.min(total / 2, LOGGED_MEGABYTES * KEYS_PER_MEGABYTE);
    write("generate", total - logged);
    write("put", logged);
  }

  private MemberJvm start(int id) throws IOException {
    // RocksDB unpacks its native library into the temporary directory, where SIGKILL leaves it.
    List<String> options =
        List.of("-Xmx256m", "-XX:+ExitOnOutOfMemoryError", "-Djava.io.tmpdir=" + directory);
    return new MemberJvm(StateMember.class, id, directory, options, arguments);
  }

  /** Writes new keys, and waits until the running members have applied them. */
  private void write(String how, long count) throws IOException {
    // In steps, so that no follower falls behind the leader's log and is sent its files.
    for (long end = keys + count; keys < end; ) {
      keys = leader().ask(how, keys, Math.min(end, keys + 20 * KEYS_PER_MEGABYTE));
      for (MemberJvm member : members) {
        if (member.process().isAlive()) {
          member.ask("read", keys - 1);
        }
      }
    }
  }

  /** Adds 1% to the state through the log. */
  void writeOnePercent() throws IOException {
    write("put", keys / 100);
  }

  MemberJvm leader() {
    return members.get(0);
  }

  MemberJvm follower() {
    return members.get(MEMBERS - 1);
  }

  /**
   * Starts the follower, and returns the nanoseconds from its {@code start()} until it has read the
   * last key.
   */
  long restartFollower() throws IOException {
    members.set(MEMBERS - 1, start(MEMBERS));
    return follower().ask("read", keys - 1);
  }

  long keys() {
    return keys;
  }

  long stateBytes() {
    return keys * RandomValues.VALUE_BYTES;
  }

  /** The size of one of the follower's directories. */
  long diskBytes(String name) throws IOException {
    return DiskUsage.bytes(MemberJvm.directory(directory, MEMBERS).resolve(name));
  }

  @Override
  public void close() {
    members.forEach(MemberJvm::close);
  }
}
