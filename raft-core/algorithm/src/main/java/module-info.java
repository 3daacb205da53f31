// SPDX-License-Identifier: Apache-2.0
/**
 * The Raft algorithm alone. The module {@code dev.balsa.raft} contains the same packages, so an
 * application uses one of the two.
 */
module dev.balsa.raft.algorithm {
  requires static org.jspecify;

  exports dev.balsa.raft;
  exports dev.balsa.raft.lease;
  exports dev.balsa.raft.message;
  exports dev.balsa.raft.model;
  exports dev.balsa.raft.trace;
}
