// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Copies of three members' directories from before and after one write. From those it builds what a
 * power cut during that write can leave.
 */
record PowerCut(Path before, Path after) {
  /** What has reached a member's disk. */
  enum Stored {
    NOTHING,
    ALL,
    ONLY_THE_LAST_SECTOR
  }

  private static final int SECTOR_BYTES = 4096;

  /**
   * Sends a request that writes one entry to the idle group 1, whose members run in {@code live}.
   */
  static PowerCut during(String request, List<ServiceMember> members, Path live, Path copies)
      throws IOException {
    Files.createDirectories(copies);
    PowerCut cut = new PowerCut(copies.resolve("before"), copies.resolve("after"));
    copyWhenAllHaveCommitted(members, live, cut.before);
    members.get(0).call(request);
    copyWhenAllHaveCommitted(members, live, cut.after);
    return cut;
  }

  private static void copyWhenAllHaveCommitted(List<ServiceMember> members, Path live, Path copy) {
    members.forEach(member -> member.call("read 1"));
    Cluster.copyTree(live, copy);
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
          int from =
              switch (stored) {
                case NOTHING -> old.length;
                case ALL -> 0;
                case ONLY_THE_LAST_SECTOR -> lastChangedSector(old, written);
              };
          System.arraycopy(written, from, old, from, old.length - from);
          Files.write(segment, old);
        }
      }
    }
    assertThat(changed).as("segments that the write has changed").isOne();
  }

  private static int lastChangedSector(byte[] old, byte[] written) {
    int last = old.length - 1;
    while (old[last] == written[last]) {
      last--;
    }
    return last - last % SECTOR_BYTES;
  }
}
