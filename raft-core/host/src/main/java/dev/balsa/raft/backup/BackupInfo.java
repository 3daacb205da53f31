// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What a complete backup holds. Immutable.
 *
 * @param id the SHA-256 of its list of checksums, in hexadecimal; equal only for equal contents
 * @param parts one for each group, in the order of the file
 */
@NullMarked
public record BackupInfo(String id, List<BackupPart> parts) {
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

  /** The source of its first part, which names the service. */
  public BackupPart.Source source() {
    return parts.isEmpty() ? BackupPart.Source.UNKNOWN : parts.get(0).source();
  }
}
