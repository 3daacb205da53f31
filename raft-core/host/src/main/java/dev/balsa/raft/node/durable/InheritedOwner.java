// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Records which foreign owner came in the installed checkpoint. A checkpoint of a restored group
 * may still name the backup's cluster, and that of a copied shard its source, also on a member that
 * never saw the backup.
 *
 * <p>A machine that calls {@code checkOwner} while it installs names that owner itself. Any other
 * does so only at its next start, when the database may have been exchanged, so its checkpoint is
 * searched for owners. If none is legible there, the first owner that is checked is accepted.
 *
 * <p><b>Threads.</b> As {@link DurableMachine}.
 */
@NullMarked
record InheritedOwner(Path file) {
  /** In place of an owner that the machine has not named yet. Its candidates may follow. */
  private static final String ANY = "any";

  /** Earlier releases read only this many bytes, so after a rollback they see no candidates. */
  private static final int FIRST_LINE_BYTES = 256;

  private static final Pattern OWNER = Pattern.compile("cluster [0-9a-f]{1,16} group \\d{1,20}");

  /** Cluster ids are hashes or random, so one in 2^32 is this short. */
  private static final Pattern SHORT_ID = Pattern.compile("cluster \\w{1,8} ");

  private static final int MAX_OWNER_BYTES = 64;

  /** A database has had few owners. More matches are the application's data. */
  private static final int MAX_CANDIDATES = 1_000;

  static final int CHUNK_BYTES = 1 << 16;

  void beforeInstall() throws IOException {
    MachineDirectory.write(file, ANY);
  }

  void afterInstall(Path checkpoint, boolean isCopy, String identity) throws IOException {
    if (!ANY.equals(MachineDirectory.read(file))) {
      return;
    }
    Set<String> candidates = new TreeSet<>();
    for (Path data : FileTrees.files(checkpoint).values()) {
      search(data, candidates);
    }
    if (candidates.size() <= MAX_CANDIDATES
        && candidates.stream().anyMatch(each -> isPlausible(each, identity))) {
      if (isCopy) {
        // In a copy of shard 1, "group 12" may be the source and a byte that looks like a digit.
        List.copyOf(candidates)
            .forEach(each -> candidates.add(each.substring(0, each.length() - 1)));
      }
      String firstLine = ANY + " ".repeat(FIRST_LINE_BYTES);
      MachineDirectory.write(file, firstLine + "\n" + String.join("\n", candidates));
    }
  }

  /** Text such as "cluster 7 group 3" is data, and does not show that owners are legible. */
  private static boolean isPlausible(String candidate, String identity) {
    Matcher shortId = SHORT_ID.matcher(candidate);
    return !shortId.lookingAt() || identity.startsWith(shortId.group());
  }

  private static void search(Path data, Set<String> candidates) throws IOException {
    try (InputStream in = Files.newInputStream(data)) {
      String text = "";
      byte[] chunk = in.readNBytes(CHUNK_BYTES);
      while (chunk.length > 0 && candidates.size() <= MAX_CANDIDATES) {
        String overlap = text.substring(Math.max(0, text.length() - MAX_OWNER_BYTES));
        text = overlap + new String(chunk, ISO_8859_1);
        for (Matcher owner = OWNER.matcher(text); owner.find(); ) {
          candidates.add(owner.group());
        }
        chunk = in.readNBytes(CHUNK_BYTES);
      }
    }
  }

  /** Whether this owner came in the checkpoint. Once one is accepted, no other is. */
  boolean accepts(String stored, long group) throws IOException {
    String recorded = MachineDirectory.read(file);
    if (!ANY.equals(recorded)) {
      return stored.equals(recorded);
    }
    List<String> candidates = Files.readAllLines(file).stream().skip(1).toList();
    if (!candidates.isEmpty()
        && candidates.stream().noneMatch(each -> matches(each, stored, group))) {
      return false;
    }
    MachineDirectory.write(file, stored);
    return true;
  }

  /** The bytes behind an owner may happen to be digits, so a prefix of another id matches too. */
  private static boolean matches(String found, String stored, long group) {
    return found.endsWith(" " + Long.toUnsignedString(group))
        ? found.equals(stored)
        : found.startsWith(stored);
  }
}
