// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.machine.MachineSnapshot;
import dev.balsa.examples.kv.machine.Sha256;
import dev.balsa.examples.kv.proto.AccountNotes;
import dev.balsa.examples.kv.proto.ClusterNotes;
import dev.balsa.examples.kv.proto.EtcdLease;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.request.Quota;
import dev.balsa.examples.kv.store.Lease;
import dev.balsa.examples.kv.store.StateBuilder;
import dev.balsa.examples.kv.store.StoreSnapshot;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * A snapshot saved by etcd 3.4 to 3.7: a bbolt database followed by its SHA-256, which a copy of
 * {@code member/snap/db} lacks. Opening validates everything that is imported, without keeping the
 * keys in memory.
 */
@NullMarked
final class EtcdSnapshot implements Closeable {
  private static final int BLOCK_BYTES = 512;
  private static final int HASH_BYTES = 32;
  private static final long MIB = 1 << 20;

  private final BoltFile bolt;
  private final Consumer<String> warn;
  private final EtcdHistory history;
  private final AccountNotes accounts;
  private final NavigableMap<Long, Lease> leases = new TreeMap<>();

  private EtcdSnapshot(BoltFile bolt, boolean isVerified, Consumer<String> warn)
      throws IOException {
    this.bolt = bolt;
    this.warn = warn;
    if (bolt.hasInvalidMeta()) {
      warn.accept("one of the two meta pages is invalid; the last transaction may be missing");
    }
    history = new EtcdHistory(bolt, isVerified);
    accounts = EtcdAccounts.read(bolt, warn);
    bolt.forEach("lease", this::onLease);
  }

  /**
   * Opens and validates a file.
   *
   * @param checksHash whether it must end with a matching SHA-256
   */
  static EtcdSnapshot open(Path file, boolean checksHash, Consumer<String> warn)
      throws IOException {
    BoltFile bolt = BoltFile.open(file);
    try {
      if (checksHash) {
        checkHash(file);
      }
      return new EtcdSnapshot(bolt, checksHash, warn);
    } catch (IOException e) {
      bolt.close();
      throw e instanceof InvalidProtocolBufferException
          ? BoltFile.corrupt("a record cannot be parsed")
          : e;
    }
  }

  /** Whether something follows the database, which is a whole number of blocks. */
  static boolean hasTrailer(Path file) throws IOException {
    return Files.size(file) % BLOCK_BYTES != 0;
  }

  private static void checkHash(Path file) throws IOException {
    if (!hasTrailer(file)) {
      throw new IOException(
          "it has no SHA-256 at its end; for a copy of member/snap/db, add --skip-hash-check");
    }
    MessageDigest digest = Sha256.newDigest();
    try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
      byte[] buffer = new byte[1 << 16];
      for (long left = Files.size(file) - HASH_BYTES; left > 0; left -= buffer.length) {
        int count = (int) Math.min(left, buffer.length);
        in.readFully(buffer, 0, count);
        digest.update(buffer, 0, count);
      }
      if (!MessageDigest.isEqual(digest.digest(), in.readNBytes(HASH_BYTES))) {
        throw BoltFile.corrupt("its SHA-256 does not match");
      }
    }
  }

  private void onLease(byte[] key, byte[] value) throws IOException {
    EtcdLease lease = EtcdLease.parseFrom(value);
    long id = lease.getId();
    long ttl = lease.getTtlSeconds();
    if (key.length != Long.BYTES || ByteBuffer.wrap(key).getLong() != id || id == 0 || ttl <= 0) {
      throw BoltFile.corrupt("lease " + Long.toHexString(id) + " is invalid");
    }
    long remaining = lease.getRemainingSeconds();
    leases.put(id, new Lease(id, ttl, 0, remaining > 0 ? Math.min(remaining, ttl) : ttl));
  }

  long revision() {
    return history.revision();
  }

  /**
   * Reads the store into memory.
   *
   * @param maxHeapBytes the heap of this process
   * @throws IOException if the store does not fit in it
   */
  MachineSnapshot load(long maxHeapBytes) throws IOException {
    long leaseBytes = leases.size() * Quota.LEASE_BYTES;
    long storeBytes = history.heapBytes() + leaseBytes;
    // A member's default quota is a third of its heap.
    long memberHeapMib = storeBytes * 3 / MIB + 128;
    // Checked before loading, because the size is known and gives exact advice. Large values can
    // leave a quarter of their heap regions unused.
    if (storeBytes / 3 * 4 + 24 * MIB > maxHeapBytes) {
      throw new IOException(
          ("its store needs about %s MiB of memory, too much for a heap of %s MiB; set"
                  + " BALSA_JAVA_OPTS=-Xmx%sm for this command and the members, or compact etcd and"
                  + " save a new snapshot")
              .formatted(storeBytes / MIB, maxHeapBytes / MIB, memberHeapMib));
    }
    StateBuilder builder = history.load();
    int detached = builder.detachFromMissingLeases(leases::containsKey);
    if (detached > 0) {
      warn.accept(detached + " keys name a lease that does not exist; they now have no lease");
    }
    StoreSnapshot store =
        new StoreSnapshot(builder.build(revision()), List.copyOf(leases.values()));
    long used = store.state().footprint() + leaseBytes;
    long quota = ServerCommand.defaultQuotaBytes(maxHeapBytes);
    if (used > quota) {
      warn.accept(
          ("the store takes %s bytes, more than the default quota of %s with this heap, so members"
                  + " would refuse puts; start them with a larger --quota-backend-bytes and at least"
                  + " BALSA_JAVA_OPTS=-Xmx%sm")
              .formatted(used, quota, memberHeapMib));
    }
    ClusterNotes.Builder notes = ClusterNotes.newBuilder();
    if (!accounts.equals(Accounts.NONE.notes())) {
      notes.setAccounts(accounts);
    }
    return new MachineSnapshot(notes.build(), store);
  }

  /** One line on what an import keeps and drops. */
  static String summary(MachineSnapshot state) {
    AccountNotes accounts = state.notes().getAccounts();
    return ("read from etcd: %s keys, %s leases, %s users, %s roles, authentication %s;"
            + " etcd's members and alarms are dropped")
        .formatted(
            state.contents().state().keyCount(),
            state.contents().leases().size(),
            accounts.getUsersCount(),
            accounts.getRolesCount(),
            accounts.getEnabled() ? "enabled" : "disabled");
  }

  @Override
  public void close() throws IOException {
    bolt.close();
  }
}
