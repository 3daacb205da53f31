// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import org.jspecify.annotations.NullMarked;

/** Where a replica stands on an entry that is to be skipped. The order is in the peer protocol. */
@NullMarked
public enum SkipAnswer {
  /** Its state does not include the entry. */
  NOT_APPLIED,
  /** It has durably promised not to apply the entry. */
  PROMISED,
  /** Its state includes the entry. */
  APPLIED,
  /** It knows that the decision to skip the entry is committed. */
  DECIDED,
  /** It could not store the promise. */
  CANNOT_STORE,
  /** It does not agree to an automatic skip; an operator may still skip the entry. */
  NOT_AUTOMATIC
}
