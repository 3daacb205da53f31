// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Ties a database to one log. Indexes mean something only together with that log: a database from
 * elsewhere would have entries applied to a state that they were not made for.
 */
@NullMarked
final class MachineBinding implements MachineContext, DatabaseNotes.Source {
  /** In place of an inherited owner that is not known yet. */
  static final String ANY_OWNER = "any";

  private final LogIdentity log;
  private final long group;
  private final MachineDirectory files;

  /** A new group is being founded on this database, whoever it belonged to. */
  private final boolean isImport;

  /** This group's owners before offline recoveries, if the directory is known to be this log's. */
  private volatile List<String> formerOwners = List.of();

  private boolean isRecorded;
  private volatile boolean isOwnerChecked;

  private volatile boolean isStrict;
  private volatile Consumer<IOException> onFailure = failure -> {};
  private volatile DatabaseNotes notes = new DatabaseNotes();

  MachineBinding(LogIdentity log, long group, MachineDirectory files, boolean isImport) {
    this.log = log;
    this.group = group;
    this.files = files;
    this.isImport = isImport;
  }

  /** Called before the machine gets this context. */
  void connect(Consumer<IOException> onFailure, DatabaseNotes notes) {
    this.notes = notes;
    this.onFailure = onFailure;
  }

  void setStrict(boolean isStrict) {
    this.isStrict = isStrict;
  }

  @Override
  public boolean isStrict() {
    return isStrict;
  }

  @Override
  public void reportFailure(IOException failure) {
    onFailure.accept(failure);
  }

  @Override
  public long clusterId() {
    return log.clusterId();
  }

  @Override
  public long group() {
    return group;
  }

  @Override
  public MemberId member() {
    return log.member();
  }

  @Override
  public Path directory() {
    return files.data();
  }

  @Override
  public Path temporaryDirectory() {
    return FileTrees.parent(FileTrees.parent(files.data()));
  }

  @Override
  public void checkOwner(@Nullable String stored) {
    if (!isImport
        && stored != null
        && !stored.isEmpty()
        // First, because a former owner also shows that the checkpoint held no other.
        && !isInherited(stored)
        && !formerOwners.contains(stored)) {
      MachineContext.super.checkOwner(MachineDirectory.printable(stored));
      isOwnerChecked = true;
    }
  }

  /**
   * A checkpoint of a restored group may still name the backup's cluster, and that of a copied
   * shard its source, also on a member that never saw the backup. So the first owner that is
   * checked after an installation is accepted, and after that no other.
   */
  private boolean isInherited(String stored) {
    try {
      String inherited = MachineDirectory.read(files.inheritedOwner());
      if (ANY_OWNER.equals(inherited)) {
        MachineDirectory.write(files.inheritedOwner(), stored);
        return true;
      }
      return stored.equals(inherited);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String identityPrefix(String owner) {
    return owner + " member " + Long.toUnsignedString(member().id()) + " incarnation ";
  }

  String identity() {
    return identity(owner());
  }

  private String identity(String owner) {
    return identityPrefix(owner) + Long.toHexString(member().incarnation());
  }

  /** Whether the directory is this member's for this group, but belongs to another of its logs. */
  boolean isOfFormerIncarnation() throws IOException {
    String found = files.identity();
    return found != null && found.startsWith(identityPrefix(owner())) && !found.equals(identity());
  }

  /** Whether the directory is this member's from before an offline recovery. */
  boolean isOfFormerCluster() {
    return !isRecorded && !formerOwners.isEmpty();
  }

  boolean isRecorded() {
    return isRecorded;
  }

  private List<String> ownersOf(Set<Long> clusterIds) {
    return clusterIds.stream()
        .map(id -> new LogIdentity(id, log.member(), log.bootEpoch()))
        .map(before -> new MachineBinding(before, group, files, false).owner())
        .toList();
  }

  /** Whether the directory says that it belongs to this very log. */
  boolean isOwn(Set<Long> formerClusterIds) throws IOException {
    String found = files.identity();
    return identity().equals(found)
        || ownersOf(formerClusterIds).stream().anyMatch(owner -> identity(owner).equals(found));
  }

  void requireNotForeign(Set<Long> formerClusterIds) throws IOException {
    String found = files.identity();
    if (found != null
        && !found.startsWith(identityPrefix(owner()))
        && ownersOf(formerClusterIds).stream()
            .noneMatch(owner -> found.startsWith(identityPrefix(owner)))) {
      throw new IllegalStateException(
          files
              + " belongs to "
              + found
              + ", but the log belongs to "
              + identity()
              + "; give this member its own machineDirectory. Nothing was changed");
    }
  }

  /** Before anything in the directory is touched. */
  void checkDirectory(Set<Long> formerClusterIds) throws IOException {
    String found = files.identity();
    isRecorded = identity().equals(found);
    // Only the cluster id may differ: another member's database may have applied entries that the
    // recovered log never had.
    List<String> former = ownersOf(formerClusterIds);
    if (isRecorded || former.stream().anyMatch(owner -> identity(owner).equals(found))) {
      formerOwners = former;
      isOwnerChecked = true;
    } else if (found != null && !isImport) {
      throw new IllegalStateException(
          files
              + " belongs to "
              + found
              + ", but the log belongs to "
              + identity()
              + "; give this member its own log and machine directories, or move that directory"
              + " away to fetch the state from the leader. A forced sole voter keeps the database"
              + " with an empty log directory and bootstrapFromState(...)");
    }
  }

  /** Once the database has reported its index. */
  void bind(long index) throws IOException {
    if (isRecorded) {
      return;
    }
    if (index > 0 && !isImport && !isOwnerChecked) {
      throw new IllegalStateException(
          "the database of group "
              + group
              + " is at index "
              + index
              + ", but "
              + files
              + " has no identity file that ties it to this log; restore that file with the"
              + " database, or start with an empty database to fetch the state from the leader");
    }
    files.writeIdentity(identity());
    isRecorded = true;
  }

  @Override
  public DatabaseNotes databaseNotes() {
    return notes;
  }
}
