// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One link in a chain of releases. The machine that the host runs is the <i>owner</i>. It may hold
 * an unchanged <i>copy</i> of the release before it, which may hold a copy of its own. Which of
 * them runs an entry depends only on the group's application version, and nothing is stored.
 *
 * <p><b>Threads.</b> Changed only before the machines are opened; then for any.
 *
 * @param <M> the type of the machines
 */
@NullMarked
public final class Release<M> {
  private final M machine;
  private M owner;
  private int firstVersion = 1;
  private volatile @Nullable Release<M> copy;

  public Release(M machine) {
    this.machine = machine;
    this.owner = machine;
  }

  public M machine() {
    return machine;
  }

  /** The outermost machine of the chain, which has the database and all replicated state. */
  public M owner() {
    return owner;
  }

  @SuppressWarnings("ReferenceEquality") // a machine may define equals
  public boolean isCopy() {
    return owner != machine;
  }

  /** The lowest application version at which this machine's own code runs. */
  public int firstVersion() {
    return firstVersion;
  }

  /** The release that runs below {@link #firstVersion}; null if the code has none. */
  public @Nullable Release<M> copy() {
    return copy;
  }

  /** Sets {@link #firstVersion} and {@link #copy}. */
  public void beginAt(int version, @Nullable Release<M> earlier) {
    if (version < 2) {
      throw new IllegalArgumentException(
          "runUntil and runsFrom need a version of at least 2, because groups start at 1, but got "
              + version);
    }
    if (firstVersion > 1) {
      throw new IllegalStateException(
          "%s has already called runUntil or runsFrom, with version %s; keep only the call with the newest version. Each copy keeps its own"
              .formatted(machine.getClass().getName(), firstVersion));
    }
    // A shared copy would write the commands of one group into the database of another.
    if (earlier != null && (earlier.isCopy() || earlier.chain().contains(this))) {
      throw new IllegalArgumentException(
          "this %s is already in use; pass runUntil a new object"
              .formatted(earlier.machine.getClass().getName()));
    }
    firstVersion = version;
    attach(earlier);
  }

  /** Sets {@link #copy}, before the machine is opened. */
  public void attach(@Nullable Release<M> earlier) {
    copy = earlier;
    chain().forEach(each -> each.owner = owner);
  }

  /** This release and its copies, the newest first. */
  public List<Release<M>> chain() {
    List<Release<M>> all = new ArrayList<>();
    for (Release<M> each = this; each != null; each = each.copy) {
      all.add(each);
    }
    return all;
  }

  /** The machine whose code runs at this version; null if its copy has been deleted. */
  public @Nullable M at(int version) {
    if (version >= firstVersion) {
      return machine;
    }
    return copy == null ? null : copy.at(version);
  }

  /** The lowest version for which {@link #at} has a machine. */
  public int oldestVersion() {
    return copy == null ? firstVersion : copy.oldestVersion();
  }
}
