// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import dev.balsa.examples.kv.proto.KeyValue;
import dev.balsa.examples.kv.store.State;
import dev.balsa.examples.kv.store.StateBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The keys of an etcd snapshot. The bucket {@code key} has one record per write, named by revision,
 * an underscore, the position within that revision and, for a delete, a {@code t}.
 */
@NullMarked
final class EtcdHistory {
  private static final int REVISION_BYTES = 17;

  private final BoltFile bolt;
  private final boolean isVerified;
  private long compactRevision;
  private long lastRevision;
  private long lastPosition;
  private long writes;
  private long keys;
  private long dataBytes;

  /**
   * Validates and measures the history without keeping it.
   *
   * @param isVerified whether the file matched its checksum
   */
  EtcdHistory(BoltFile bolt, boolean isVerified) throws IOException {
    this.bolt = bolt;
    this.isVerified = isVerified;
    bolt.forEach("meta", this::onMeta);
    scan(null);
  }

  private void onMeta(byte[] key, byte[] value) throws IOException {
    switch (new String(key, StandardCharsets.UTF_8)) {
      // etcd resumes a scheduled compaction when it starts, and has removed part of that history.
      case "scheduledCompactRev", "finishedCompactRev" ->
          compactRevision = Math.max(compactRevision, revisionOf(value));
      case "storageVersion" -> {
        if (!new String(value, StandardCharsets.UTF_8).matches("3\\.[4-7]\\.\\d+")) {
          throw new IOException(
              "its storage version is not that of etcd 3.4 to 3.7; downgrade etcd to 3.7 first");
        }
      }
      default -> {}
    }
  }

  /** The current revision. A compaction may have removed the last write, if that was a delete. */
  long revision() {
    return Math.max(lastRevision, compactRevision);
  }

  /** At most how much of the quota the keys take, in bytes. */
  long footprint() {
    return dataBytes + 96 * writes;
  }

  /** About how much heap {@link #load} and the resulting state take, in bytes. */
  long heapBytes() {
    return footprint() + 32 * writes + 128 * keys;
  }

  StateBuilder load() throws IOException {
    StateBuilder builder = new StateBuilder(compactRevision);
    scan(builder);
    return builder;
  }

  private void scan(@Nullable StateBuilder builder) throws IOException {
    lastRevision = State.FIRST_REVISION;
    lastPosition = 0;
    writes = 0;
    keys = 0;
    dataBytes = 0;
    bolt.forEach("key", (name, record) -> onWrite(name, record, builder));
  }

  private void onWrite(byte[] name, byte[] record, @Nullable StateBuilder builder)
      throws IOException {
    long revision = revisionOf(name);
    long position = ByteBuffer.wrap(name).getLong(Long.BYTES + 1);
    if (position < 0 || position > Integer.MAX_VALUE) {
      throw BoltFile.corrupt("revision " + revision + " has a write at position " + position);
    }
    checkNoGap(revision, position);
    lastRevision = revision;
    lastPosition = position;
    // etcdutl's --bump-revision leaves an empty record at the new revision, and compacts there.
    if (record.length == 0 && revision <= compactRevision) {
      return;
    }
    KeyValue write = KeyValue.parseFrom(record);
    boolean isDelete = name.length > REVISION_BYTES;
    boolean isValidPut =
        write.getModRevision() == revision
            && write.getCreateRevision() > 0
            && write.getCreateRevision() <= revision
            && write.getVersion() > 0;
    if (write.getKey().isEmpty() || !(isDelete || isValidPut)) {
      throw BoltFile.corrupt("revision " + revision + " has an invalid record");
    }
    writes++;
    keys += write.getVersion() == 1 || revision <= compactRevision ? 1 : 0;
    dataBytes += (long) write.getKey().size() + write.getValue().size();
    if (builder == null) {
      return;
    }
    if (isDelete) {
      builder.delete(write.getKey().toByteArray(), revision, (int) position);
    } else {
      builder.put(
          write.getKey().toByteArray(),
          write.getValue().toByteArray(),
          write.getCreateRevision(),
          revision,
          (int) position,
          write.getVersion(),
          write.getLease());
    }
  }

  /** Without a checksum, a gap in the uncompacted history is the only sign of a lost page. */
  private void checkNoGap(long revision, long position) throws IOException {
    boolean follows =
        revision == lastRevision
            ? position == lastPosition + 1
            : revision == revision() + 1 && position == 0;
    if (!isVerified && revision > compactRevision && !follows) {
      throw BoltFile.corrupt(
          "writes between revisions " + revision() + " and " + revision + " are missing");
    }
  }

  private static long revisionOf(byte[] name) throws IOException {
    boolean hasShape =
        name.length == REVISION_BYTES
            || (name.length == REVISION_BYTES + 1 && name[REVISION_BYTES] == 't');
    long revision = hasShape && name[Long.BYTES] == '_' ? ByteBuffer.wrap(name).getLong() : -1;
    if (revision < 0 || revision > RevisionBump.MAX_REVISION) {
      throw BoltFile.corrupt("a revision is malformed");
    }
    return revision;
  }
}
