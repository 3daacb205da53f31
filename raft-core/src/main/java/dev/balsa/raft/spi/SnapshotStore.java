// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Snapshot files. A snapshot is there completely or not at all, and its bytes are verified before
 * anyone sees them as a whole. May be called by any thread; two transfers of one group's snapshots
 * never run at once.
 */
public interface SnapshotStore {
  /** Starts to write a snapshot taken here. Replaces an unfinished one. */
  Sink create(long group, SnapshotMetadata snapshot) throws IOException;

  /**
   * Starts or resumes a snapshot that is being fetched from a leader. {@link Sink#position()} says
   * how many bytes of exactly this snapshot are there already.
   *
   * @param digest the digest of the whole as the sender states it; an unfinished file with another
   *     digest is dropped
   */
  Sink receive(long group, SnapshotMetadata snapshot, long size, long digest) throws IOException;

  /**
   * Opens a finished snapshot.
   *
   * @return null if there is none with this id
   * @throws IOException if the file is damaged. A store {@linkplain LogDirectory#withRepair opened
   *     for repair} throws {@link CorruptDataException} for that, here and in {@link Source#read}.
   *     If the file is of a newer format, the cause is a {@link
   *     dev.balsa.raft.model.NewerFormatException}
   */
  Source open(long group, EntryId id) throws IOException;

  /**
   * Moves a corrupt snapshot out of the way and keeps it. Then {@link #open} returns null, and a
   * snapshot with the same id can be created or received. Durable on return.
   *
   * @return false if there is no such snapshot, it is intact, or this store cannot set one aside
   */
  default boolean setAside(long group, EntryId id) throws IOException {
    return false;
  }

  /**
   * As {@link #setAside}, for a snapshot that need not be corrupt: the operator replaces the state.
   *
   * @return whether it {@linkplain #isSetAside is set aside} now; the default does nothing
   */
  default boolean setAsideIntact(long group, EntryId id) throws IOException {
    return false;
  }

  /** Whether this snapshot was set aside, and none with its id has been stored since. */
  default boolean isSetAside(long group, EntryId id) throws IOException {
    return false;
  }

  /**
   * Removes finished snapshots older than {@code id}. One that is being read stays at least until
   * its last reader closes it.
   */
  void retainFrom(long group, EntryId id) throws IOException;

  /**
   * Removes finished snapshots with an index above {@code index}, except those being read. The log
   * never came to refer to them, because of a crash or a change of leader. Called before another
   * snapshot is written, to make space for it. The default leaves them to {@link #retainFrom}.
   */
  default void removeAbove(long group, long index) throws IOException {}

  /**
   * Removes all snapshots of a deleted group, unfinished ones too. One that is being read stays at
   * least until its last reader closes it. The default calls {@link #retainFrom}.
   */
  default void removeAll(long group) throws IOException {
    retainFrom(group, new EntryId(0, Long.MAX_VALUE));
  }

  /** A snapshot being written. Closing without {@link #commit} leaves it unfinished. */
  abstract class Sink extends OutputStream {
    /** For implementations. */
    protected Sink() {}

    /** How many bytes are there, in bytes from the start of the payload. */
    public abstract long position();

    /**
     * Makes the snapshot durable and visible: sync, rename, sync of the directory.
     *
     * @throws IOException if that failed, or size or digest is not what was announced
     */
    public abstract void commit() throws IOException;
  }

  /** A finished snapshot; every byte that it returns has been verified. */
  interface Source extends AutoCloseable {
    SnapshotMetadata snapshot();

    /** Length of the payload, in bytes. */
    long size();

    /** Digest of the whole payload. */
    long digest();

    /** Reads at most {@code length} bytes from {@code position} on; -1 at the end. */
    int read(long position, byte[] buffer, int offset, int length) throws IOException;

    @Override
    void close() throws IOException;
  }
}
