// SPDX-License-Identifier: Apache-2.0
/** Durable log, hard state and snapshots on disk. */
@SuppressWarnings("module") // the modules above this one are not there when it is compiled
module dev.balsa.raft.wal {
  requires transitive dev.balsa.raft;
  requires org.slf4j;
  requires static org.jspecify;
  requires static info.picocli;

  exports dev.balsa.raft.wal;
  exports dev.balsa.raft.wal.fs;
  exports dev.balsa.raft.wal.engine to
      dev.balsa.examples.kv,
      dev.balsa.raft.simulator,
      dev.balsa.server;
  exports dev.balsa.raft.wal.inspect to
      dev.balsa.examples.kv;
  exports dev.balsa.raft.wal.sim to
      dev.balsa.raft.simulator;

  opens dev.balsa.raft.wal.tool to
      info.picocli;
}
