// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * The store as it moves on from state to state.
 *
 * <p><b>Threads.</b> {@link #state} may be called by any thread and never waits. {@link #write},
 * {@link #trim} and {@link #restore} exclude each other.
 *
 * <p>Everything here is deterministic: the same writes make the same revisions on every member.
 * Only when space is really freed differs, and nobody can see that.
 */
public final class Store {
  private volatile State state = State.EMPTY;
  private final Leases leases = new Leases();
  private Writer writer = new Writer(State.EMPTY, leases);

  /** The state after the last {@link #write}. */
  public State state() {
    return state;
  }

  /** Its leases; always this same object. */
  public Leases leases() {
    return leases;
  }

  /** What there is now. Takes time in proportion to the number of leases, not of keys. */
  public synchronized StoreSnapshot snapshot() {
    return new StoreSnapshot(state, leases.all());
  }

  /**
   * Runs a batch of transactions and then shows the new state to readers. Should {@code changes}
   * throw, the store must not be used any more.
   */
  public synchronized void write(Consumer<Writer> changes) {
    changes.accept(writer);
    state = writer.publish();
  }

  /**
   * Frees what compactions have given up, a step of it: compaction itself takes no time, and its
   * cleaning never holds up writes for long.
   *
   * @param maxWrites how many entries of the log to look at; a key with a long history counts as
   *     several
   * @return whether there is more to do
   */
  public synchronized boolean trim(int maxWrites) {
    boolean more = writer.trim(maxWrites);
    state = writer.publish();
    return more;
  }

  /**
   * Replaces everything by what {@link StoreSnapshot#writeTo} has written.
   *
   * @throws IOException if it is something else; the store is then as it was
   */
  public synchronized void restore(DataInputStream in) throws IOException {
    List<Lease> restoredLeases = Leases.read(in);
    State restored = StateCodec.read(in);
    writer = new Writer(restored, leases);
    leases.replaceAll(restoredLeases, restored);
    state = restored;
  }
}
