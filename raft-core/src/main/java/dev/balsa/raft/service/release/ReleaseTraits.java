// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import dev.balsa.raft.service.shape.Shapes;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a machine and the copy of its previous release must agree on. Immutable.
 *
 * @param name the machine's class
 * @param isKept whether it is of a kept jar, and no source copy
 * @param migrations the SQL of each version's migration, without comments; empty for a method
 */
@NullMarked
public record ReleaseTraits(
    String name,
    boolean isKept,
    int supportedVersion,
    boolean isTimed,
    Shapes records,
    SortedMap<Integer, String> migrations) {

  /**
   * Refuses a copy that is not the release before {@code version}. It would compute other rows than
   * the members that still run that release, or stop at one of their commands.
   */
  public void requireFit(ReleaseTraits copy, int version) {
    String misfit = misfit(copy, version - 1);
    if (misfit != null) {
      String what = copy.isKept && !isKept ? "the copy in " + ReleaseFile.NAME : copy.name;
      throw new IllegalArgumentException(
          "%s cannot run %s until version %s: %s".formatted(name, what, version, misfit));
    }
  }

  private @Nullable String misfit(ReleaseTraits copy, int previous) {
    if (copy.supportedVersion != previous && copy.isKept) {
      return "it was kept as version %s, but is version %s. Run 'balsa-admin keep-release VERSION DEPLOYED_JAR' with the version that 'balsa-admin groups' shows. If it shows %s, first raise the deployed release"
          .formatted(previous, copy.supportedVersion, previous);
    } else if (copy.supportedVersion != previous) {
      return "the copy supports version %s, not %s. Pass runUntil the version after the copy's, and let the copy load its own SQL files"
          .formatted(copy.supportedVersion, previous);
    }
    // The leader would log no time, and the copy's deadlines would never fire.
    if (copy.isTimed && !isTimed) {
      return "the copy implements Timed, so the new machine must implement it too";
    }
    TreeSet<Integer> versions = new TreeSet<>(migrations.headMap(previous + 1).keySet());
    versions.addAll(copy.migrations.keySet());
    for (int version : versions) {
      if (!Objects.equals(migrations.get(version), copy.migrations.get(version))) {
        return "their migrations to version %s differ. Restore that migration, and make the change in one to version %s"
            .formatted(version, previous + 1);
      }
    }
    return recordMisfit(records.at(previous), copy.records.at(previous), previous + 1);
  }

  private static @Nullable String recordMisfit(Shapes own, Shapes ofCopy, int version) {
    String lost = own.conflictWith(ofCopy);
    if (lost != null) {
      return "the new machine has changed a record: %s. Keep the copy's records, and mark each addition with @Since(%s)"
          .formatted(lost, version);
    }
    String added = ofCopy.conflictWith(own);
    return added == null
        ? null
        : "the copy lacks a record: %s. Mark each new command, result and constant with @Since(%s)"
            .formatted(added, version);
  }
}
