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
   * The number of a restore with this token, which is its last digits if they are 1 to 999. A
   * higher number gives higher fencing tokens. Empty if the token has none.
   */
  public OptionalInt restoreNumber(String token) {
    Matcher digits = TOKEN_NUMBER.matcher(token);
    int number = digits.find() ? Integer.parseInt(digits.group()) : 0;
    return number == 0 ? OptionalInt.empty() : OptionalInt.of(number);
  }

  /** For the operator: which earlier fencing tokens a restore with this token may fall below. */
  public String describeFencing(String token) {
    return "token '%s' counts as restore number %s, so fencing tokens may be lower than after a restore with that number or more, or of a newer backup"
        .formatted(token, restoreNumber(token).orElse(0));
  }

  /** The source of its first part, which names the service. */
  public BackupPart.Source source() {
    return parts.isEmpty() ? BackupPart.Source.UNKNOWN : parts.get(0).source();
  }
}
