// SPDX-License-Identifier: Apache-2.0

/** The deterministic world: virtual time, network and disks in one thread. */
module dev.balsa.raft.simulator {
  requires transitive dev.balsa.raft;
  requires transitive dev.balsa.raft.checker;
  requires dev.balsa.raft.netty;
  requires dev.balsa.raft.wal;
  requires java.management;
  requires java.sql;
  requires jdk.management;
  requires static info.picocli;
  requires static org.jspecify;

  exports dev.balsa.raft.simulator;
  exports dev.balsa.raft.simulator.kit;

  opens dev.balsa.raft.simulator.tool to
      info.picocli;
}
