// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.control;

import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.spi.SkipId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The part of skipping and listing entries that the host itself does not use. */
@NullMarked
public interface SkipControl extends EntrySkipper {
  /**
   * An entry in a listing of the log.
   *
   * @param request its key or sequence number; empty if it has neither
   * @param text what it does
   */
  record Listing(String request, String text) {}

  /** Null for an entry that only serves Balsa's own bookkeeping. Uses no state. */
  @Nullable Listing list(byte[] entry);

  /** The replicated time after this entry, from that before it, in milliseconds since 1970. */
  long timeAfter(byte[] entry, long millis);

  /**
   * The command that records the decision to skip an entry. It fails to apply to a state that has
   * not skipped that entry. For any thread.
   */
  byte[] decisionEntry(SkipId id);
}
