// SPDX-License-Identifier: Apache-2.0

/** Histories of what clients saw, and whether a correct service could have answered so. */
module dev.balsa.raft.checker {
  requires static org.jspecify;

  exports dev.balsa.raft.checker;
  exports dev.balsa.raft.checker.model;
  exports dev.balsa.raft.checker.txn;
  exports dev.balsa.raft.checker.workload;
}
