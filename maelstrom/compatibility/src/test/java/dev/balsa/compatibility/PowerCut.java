// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Copies of three members' directories from before and after one write. From those it builds what a
 * power cut during that write can leave.
 *
 * @param answered how many commands were answered before that write
 */
record PowerCut(Path before, Path after, int answered) {
  /** What has reached a member's disk. */
  enum Stored {
    NOTHING,
    ALL,
    ONLY_THE_TRAILER
  }

  // As in docs/6-internals/wal-format.md.
  private static final int SECTOR_BYTES = 4096;
  private static final int TYPE_OFFSET = 5;
  private static final byte TRAILER = 2;

  /** The cuts that one run of a release's cluster has recorded. */
  record Recording(PowerCut inACommand, PowerCut inAConfiguration) {}

  /** Runs three members of this release in {@code home}, and records two of their writes. */
  static Recording record(Build release, Path home, List<String> addresses) throws IOException {
    Path live = home.resolve("live");
    List<ServiceMember> members = ServiceMember.cluster(live, addresses);
    try {
      for (ServiceMember member : members) {
        member.start(release);
        member.call("create 1");
      }
      members.forEach(member -> ShardService.await(member, "level 1", "" + release.featureLevel()));
      for (int i = 1; i <= 5; i++) {
        members.get(0).call("add-once 1 answered-" + i);
      }
      return new Recording(
          during(n -> "add-once 1 last-" + n, members, live, home.resolve("command")),
          during(n -> "set-note 1 " + n, members, live, home.resolve("configuration")));
    } finally {
      members.forEach(ServiceMember::kill);
    }
  }

  /** Adds one command to this many, and waits until no member repairs anything. */
  static void assertServes(List<ServiceMember> members, int commands) {
    String receipt = members.get(0).call("add-once 1 after-" + commands);
    assertThat(receipt).startsWith(commands + 1 + " at ");
    members.forEach(member -> assertThat(member.call("read 1")).startsWith(commands + 1 + " "));
    members.forEach(member -> ShardService.await(member, "repairs 1", "[]"));
  }

  /**
   * Sends a request that writes one entry to group 1, whose members run in {@code live}. If a tick
   * or an election writes another meanwhile, it sends the request with the next number.
   */
  private static PowerCut during(
      IntFunction<String> request, List<ServiceMember> members, Path live, Path copies)
      throws IOException {
    ServiceMember first = members.get(0);
    for (int attempt = 0; ; attempt++) {
      Path folder = Files.createDirectories(copies.resolve("attempt-" + attempt));
      long last = Long.parseLong(first.call("last 1"));
      int total = copyWhenAllHaveCommitted(members, live, folder.resolve("before"));
      first.call(request.apply(attempt));
      copyWhenAllHaveCommitted(members, live, folder.resolve("after"));
      if (Long.parseLong(first.call("last 1")) == last + 1) {
        return new PowerCut(folder.resolve("before"), folder.resolve("after"), total);
      }
    }
  }

  /** Returns the number of commands. */
  private static int copyWhenAllHaveCommitted(List<ServiceMember> members, Path live, Path copy) {
    List<String> totals = members.stream().map(member -> member.call("read 1")).toList();
    Cluster.copyTree(live, copy);
    return Integer.parseInt(totals.get(0).split(" ", -1)[0]);
  }

  /** Creates the member's directory. */
  void leave(ServiceMember member, Stored stored) throws IOException {
    Path name = member.directory().getFileName();
    Cluster.copyTree(before.resolve(name), member.directory());
    int changed = 0;
    try (Stream<Path> files = Files.walk(member.directory())) {
      for (Path segment : files.filter(file -> file.toString().endsWith(".wal")).toList()) {
        byte[] old = Files.readAllBytes(segment);
        byte[] written =
            Files.readAllBytes(after.resolve(name).resolve(member.directory().relativize(segment)));
        if (!Arrays.equals(old, written)) {
          changed++;
          int end = endOfFirstBatch(old, written);
          int from =
              switch (stored) {
                case NOTHING -> end;
                case ALL -> 0;
                case ONLY_THE_TRAILER -> end - SECTOR_BYTES;
              };
          System.arraycopy(written, from, old, from, end - from);
          Files.write(segment, old);
        }
      }
    }
    assertThat(changed).as("segments that the write has changed").isOne();
  }

  /** A later batch, such as a configuration's second copy, would show that the first was synced. */
  private static int endOfFirstBatch(byte[] old, byte[] written) {
    int sector = Arrays.mismatch(old, written) / SECTOR_BYTES * SECTOR_BYTES;
    byte[] magic = Arrays.copyOfRange(written, sector, sector + Integer.BYTES);
    while (written[sector + TYPE_OFFSET] != TRAILER
        || !Arrays.equals(magic, Arrays.copyOfRange(written, sector, sector + Integer.BYTES))) {
      sector += SECTOR_BYTES;
    }
    return sector + SECTOR_BYTES;
  }
}
