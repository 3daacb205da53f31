// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The leases that there are, and which keys hang on each.
 *
 * <p><b>Threads.</b> Reading: any. Changed only by the writer of the {@link Store}, in the order of
 * the log; what it has changed is seen at once.
 */
public final class Leases {
  private static final int MAX_LEASES = 1 << 28;

  /** Guarded by this. */
  private final SortedMap<Long, Entry> entries = new TreeMap<>();

  /** A lease and its keys, in order, so that everybody deletes them in the same one. */
  private static final class Entry {
    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    private Lease lease;

    Entry(Lease lease) {
      this.lease = lease;
    }
  }

  Leases() {}

  /** The lease, null if there is none. */
  public synchronized Lease get(long id) {
    Entry entry = entries.get(id);
    return entry == null ? null : entry.lease;
  }

  public synchronized boolean contains(long id) {
    return entries.containsKey(id);
  }

  /** How many there are. */
  public synchronized int size() {
    return entries.size();
  }

  /** All of them, by id. */
  public synchronized List<Lease> all() {
    List<Lease> all = new ArrayList<>(entries.size());
    entries.values().forEach(entry -> all.add(entry.lease));
    return all;
  }

  /** The keys that hang on a lease, in order; none if there is no such lease. */
  public synchronized List<byte[]> keys(long id) {
    Entry entry = entries.get(id);
    return entry == null ? List.of() : List.copyOf(entry.keys);
  }

  /** How many keys a lease has; 0 if there is no such lease. */
  public synchronized int keyCount(long id) {
    Entry entry = entries.get(id);
    return entry == null ? 0 : entry.keys.size();
  }

  /** The lowest key of a lease that is at least {@code from}, null if there is none. */
  public synchronized byte[] ceilingKey(long id, byte[] from) {
    Entry entry = entries.get(id);
    return entry == null ? null : entry.keys.ceiling(from);
  }

  /** Adds a lease, whose id must be new. */
  synchronized void add(Lease lease) {
    if (entries.putIfAbsent(lease.id(), new Entry(lease)) != null) {
      throw new IllegalArgumentException("lease " + lease.id() + " exists");
    }
  }

  /** Replaces what is known of a lease; its keys stay. */
  synchronized void update(Lease lease) {
    entries.get(lease.id()).lease = lease;
  }

  /** Removes a lease, whose keys are let go. */
  synchronized void remove(long id) {
    entries.remove(id);
  }

  /** Has a key hang on one lease instead of another; 0 is none. */
  synchronized void move(byte[] key, long from, long to) {
    Entry old = entries.get(from);
    if (old != null) {
      old.keys.remove(key);
    }
    Entry next = entries.get(to);
    if (next != null) {
      next.keys.add(key);
    }
  }

  /** Becomes these, with the keys that hang on them in {@code state}. */
  synchronized void replaceAll(List<Lease> leases, State state) {
    entries.clear();
    leases.forEach(this::add);
    if (!leases.isEmpty()) {
      state.scan(
          new KeyRange(new byte[0], null),
          state.revision(),
          version -> {
            move(version.key(), 0, version.lease());
            return true;
          });
    }
  }

  /** Writes leases, without their keys: those are told by the keys. */
  static void write(List<Lease> leases, DataOutputStream out) throws IOException {
    out.writeInt(leases.size());
    for (Lease lease : leases) {
      out.writeLong(lease.id());
      out.writeLong(lease.ttlSeconds());
      out.writeLong(lease.renewedAt());
      out.writeLong(lease.remainingSeconds());
    }
  }

  /**
   * Reads what {@link #write} has written.
   *
   * @throws IOException if it is something else
   */
  static List<Lease> read(DataInputStream in) throws IOException {
    int count = in.readInt();
    if (count < 0 || count > MAX_LEASES) {
      throw new IOException("not a key-value store: " + count + " leases");
    }
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Lease lease = new Lease(in.readLong(), in.readLong(), in.readLong(), in.readLong());
      if (i > 0 && lease.id() <= leases.get(i - 1).id()) {
        throw new IOException("not a key-value store: leases out of order");
      }
      leases.add(lease);
    }
    return leases;
  }
}
