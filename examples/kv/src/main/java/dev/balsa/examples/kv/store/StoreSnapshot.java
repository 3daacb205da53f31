// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * All that a store holds at one moment.
 *
 * @param state its keys
 * @param leases its leases, by id
 */
public record StoreSnapshot(State state, List<Lease> leases) {
  /** Writes all of it, so that {@link Store#restore} makes an equal store of it. */
  public void writeTo(DataOutputStream out) throws IOException {
    Leases.write(leases, out);
    state.writeTo(out);
  }

  /**
   * Copies what {@link #writeTo} has written, and compacts it at a later revision. The keys need
   * not fit in memory.
   */
  public static void copyCompactedAt(long laterRevision, DataInputStream in, DataOutputStream out)
      throws IOException {
    Leases.write(Leases.read(in), out);
    StateCodec.copyCompactedAt(laterRevision, in, out);
  }
}
