// SPDX-License-Identifier: Apache-2.0

/** Histories of what clients saw, and whether a correct service could have answered so. */
@SuppressWarnings("module") // the modules above this one are not there when it is compiled
module dev.balsa.raft.checker {
  requires static org.jspecify;

  exports dev.balsa.raft.checker;
  exports dev.balsa.raft.checker.model;
  exports dev.balsa.raft.checker.support to
      dev.balsa.raft.harness,
      dev.balsa.raft.simulator;
  exports dev.balsa.raft.checker.txn to
      dev.balsa.raft.harness;
  exports dev.balsa.raft.checker.workload to
      dev.balsa.raft.harness;
}
