// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import org.jspecify.annotations.NullMarked;

/** What the election of a group's first leader needs. Later elections need a majority. */
@NullMarked
public enum FirstElection {
  /** A majority of the founders. */
  MAJORITY,
  /** The votes of all founders, so that wiped members cannot found the group again unnoticed. */
  ALL_FOUNDERS,
  /** This member neither campaigns nor votes in it. */
  ABSTAIN,
  /** This member votes in it, but does not campaign. */
  VOTE_ONLY
}
