// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.raft.node.StateCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Measures a large state in JVMs that exit if the heap that the manual asks for is too small. */
@NullMarked
public final class HeapBenchmark {
  private static final int MEMBERS = 3;
  private static final double MEBIBYTE = 1 << 20;
  private static final int RENEWALS = 10_000;

  // The rule of docs/3-build/large-states.md#size-the-heap, with a tenth less for each login.
  private static final long LOGIN_BYTES = 290;
  private static final long SPARE_BYTES = 128 << 20;

  private final Path directory;
  private final Figures figures;
  private final int entries;

  public HeapBenchmark(Path directory, Figures figures, int entries) {
    this.directory = directory;
    this.figures = figures;
    this.entries = entries;
  }

  /** Asks a member that copies its state for a snapshot and a check at once, in both orders. */
  public void runCopying() throws IOException {
    // Twice the state, and next to nothing else: 205 MiB for a million entries.
    long heapBytes = (22L + 183L * entries / 1_000_000) << 20;
    Path parent = Files.createDirectories(directory.resolve("copying"));
    try (MemberJvm member =
        new MemberJvm(
            CopyingMember.class, 1, parent, jvm(heapBytes), MemberJvm.reserveAddresses(1))) {
      member.ask("add", entries);
      add("copied map: live heap, MiB", member.ask("heap") / MEBIBYTE);
      member.ask("snapshotThenCheck");
      member.ask("checkThenSnapshot");
      add("copied map: snapshot and check pass in, MiB", heapBytes / MEBIBYTE);
    }
  }

  /** Measures three members that run {@link Logins}. With 0 runs, it only tries each operation. */
  public void runPersistent(int runs) throws IOException {
    List<String> arguments = new ArrayList<>(List.of(String.valueOf(entries)));
    arguments.addAll(MemberJvm.reserveAddresses(MEMBERS));
    List<MemberJvm> members = new ArrayList<>();
    try {
      for (int id = 1; id <= MEMBERS; id++) {
        members.add(start(id, arguments));
      }
      int leaderId = (int) members.get(0).ask("leader");
      MemberJvm leader = members.get(leaderId - 1);
      fill(leader, members);
      for (int run = 0; run < runs; run++) {
        measureStalls(leader);
      }
      // Afterwards, because collecting their garbage would delay commands.
      for (int run = 0; run < runs; run++) {
        measureCpu(leader);
      }
      int followerId = leaderId % MEMBERS + 1;
      MemberJvm follower = members.get(followerId - 1);
      add("catch-up by snapshot, s", follower.ask("catchUp") / 1e9);
      follower.close();
      MemberJvm restarted = start(followerId, arguments);
      members.add(restarted);
      add("restart, s", restarted.ask("verify") / 1e9);
      add("live heap after the restart, MiB", restarted.ask("heap") / MEBIBYTE);
      add("heap limit, MiB", heapByTheRule() / MEBIBYTE);
    } finally {
      members.forEach(MemberJvm::close);
    }
  }

  private long heapByTheRule() {
    return 2 * LOGIN_BYTES * entries + SPARE_BYTES;
  }

  private MemberJvm start(int id, List<String> arguments) throws IOException {
    Path parent = Files.createDirectories(directory.resolve("persistent"));
    return new MemberJvm(LoginsMember.class, id, parent, jvm(heapByTheRule()), arguments);
  }

  /** Members inherit this JVM's options, so its collector is turned off. */
  private static List<String> jvm(long heapBytes) {
    return List.of(
        "-Xms" + heapBytes,
        "-Xmx" + heapBytes,
        "-XX:-UseSerialGC",
        "-XX:-UseParallelGC",
        "-XX:+UseG1GC",
        "-XX:+ExitOnOutOfMemoryError",
        "-XX:+DisplayVMOutputToStderr");
  }

  private void fill(MemberJvm leader, List<MemberJvm> members) throws IOException {
    leader.ask("fill");
    add("CPU to apply a command, us", leader.ask("renew", RENEWALS) / 1e3 / RENEWALS);
    for (MemberJvm member : members) {
      member.ask("verify");
    }
    add("first backup, s", leader.ask("checkAndBackUp") / 1e9);
  }

  private void measureStalls(MemberJvm leader) throws IOException {
    long cpuBefore = leader.ask("checkCpu");
    long longest = 0;
    for (String work : List.of("snapshot", "check", "backup")) {
      long nanos = leader.ask(work);
      longest = Math.max(longest, nanos);
      add(work + ", s", nanos / 1e9);
      add("slowest command during a " + work + ", ms", leader.ask("slowest") / 1e6);
    }
    leader.ask("idle", longest);
    add("slowest command without them, ms", leader.ask("slowest") / 1e6);
    add("CPU to hash the state, ms", (leader.ask("checkCpu") - cpuBefore) / 1e6);
  }

  private void measureCpu(MemberJvm leader) throws IOException {
    add("CPU to write the snapshot, ms", leader.ask("write") / 1e6);
    add("CPU to read the snapshot, ms", leader.ask("read") / 1e6);
    add("CPU of a hand-written writing loop, ms", leader.ask("writeByHand") / 1e6);
    add("CPU of a hand-written reading loop, ms", leader.ask("readByHand") / 1e6);
  }

  private void add(String name, double value) {
    figures.add(name, entries, value);
  }

  /** A check whose hash has failed compares only the sessions, and would still be equal. */
  static StateCheck requireEqual(StateCheck check) {
    if (check.verdict() != StateCheck.Verdict.EQUAL
        || check.replicas().stream().anyMatch(replica -> replica.stateHash().isEmpty())) {
      throw new BenchException("the states were not found equal: " + check);
    }
    return check;
  }
}
