// SPDX-License-Identifier: Apache-2.0
/** The Raft algorithm alone: deterministic, and free of threads, clocks and I/O. */
@SuppressWarnings("module") // the modules above this one are not there when it is compiled
module dev.balsa.raft.algorithm {
  requires static org.jspecify;

  exports dev.balsa.raft;
  exports dev.balsa.raft.lease;
  exports dev.balsa.raft.message;
  exports dev.balsa.raft.model;
  exports dev.balsa.raft.trace;
  exports dev.balsa.raft.hosted to
      dev.balsa.raft;
  exports dev.balsa.raft.quorum to
      dev.balsa.raft;
}
