// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * What a complete backup holds. Immutable.
 *
 * @param id the SHA-256 of its list of checksums, in hexadecimal; equal only for equal contents
 * @param parts one for each group, in the order of the file
 */
@NullMarked
public record BackupInfo(String id, List<BackupPart> parts) {
  private static final Pattern TOKEN_NUMBER = Pattern.compile("(?<!\\d)\\d{1,3}$");

  /** Copies the list. */
  public BackupInfo {
    parts = List.copyOf(parts);
  }

  /** Whether it holds a catalog with its shards, except for the {@link #omitted} ones. */
  public boolean isSharded() {
    return parts.stream().anyMatch(part -> part.shards().isPresent());
  }

  /** The size of all states, in bytes. */
  public long bytes() {
    return parts.stream().mapToLong(BackupPart::bytes).sum();
  }

  /** This group's part, if there is one. */
  public Optional<BackupPart> part(long group) {
    return parts.stream().filter(part -> part.group() == group).findFirst();
  }

  /** The shards that were left out on request, ascending. A restore makes them {@code LOST}. */
  public List<Long> omitted() {
    return parts.stream().flatMap(part -> part.omitted().stream()).toList();
  }

  /**
   * The number of a restore with this token: its last digits if they are one to three, or else 0. A
   * higher number gives higher fencing tokens. Empty for a backup below feature level 4, which must
   * be restored as earlier releases do.
   */
  public OptionalInt restoreNumber(String token) {
    if (!source().isPermanent()) {
      return OptionalInt.empty();
    }
    Matcher number = TOKEN_NUMBER.matcher(token);
    return OptionalInt.of(number.find() ? Integer.parseInt(number.group()) : 0);
  }

  /** For the operator: which earlier fencing tokens a restore with this token may fall below. */
  public String describeFencing(String token) {
    OptionalInt number = restoreNumber(token);
    return number.isEmpty()
        ? "the backup is below feature level 4, so fencing tokens may be lower than after any restore or recovery since"
        : "token '%s' counts as restore number %s, so fencing tokens may be lower than after a restore with that number or more, or of a newer backup"
            .formatted(token, number.getAsInt());
  }

  /** The source of its first part, which names the service. */
  public BackupPart.Source source() {
    return parts.isEmpty() ? BackupPart.Source.UNKNOWN : parts.get(0).source();
  }
}
