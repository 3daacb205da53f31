// SPDX-License-Identifier: Apache-2.0
/** The host that runs the Raft algorithm, and the typed services on it. */
@SuppressWarnings("module") // the modules above this one are not there when it is compiled
module dev.balsa.raft {
  requires transitive dev.balsa.raft.algorithm;
  requires org.slf4j;
  requires static org.jspecify;

  exports dev.balsa.raft.backup;
  exports dev.balsa.raft.diagnosis;
  exports dev.balsa.raft.node;
  exports dev.balsa.raft.node.threads;
  exports dev.balsa.raft.service;
  exports dev.balsa.raft.shard;
  exports dev.balsa.raft.spi;
  exports dev.balsa.raft.spi.dns;
  exports dev.balsa.raft.tls;
  exports dev.balsa.raft.backup.replay to
      dev.balsa.server;
  exports dev.balsa.raft.digest to
      dev.balsa.jdbc,
      dev.balsa.remote;
  exports dev.balsa.raft.load to
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.query to
      dev.balsa.jdbc,
      dev.balsa.remote,
      dev.balsa.rocksdb;
  exports dev.balsa.raft.placement to
      dev.balsa.raft.simulator;
  exports dev.balsa.raft.health to
      dev.balsa.jdbc,
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.release to
      dev.balsa.server,
      dev.balsa.spring;
  exports dev.balsa.raft.service.release to
      dev.balsa.jdbc,
      dev.balsa.raft.simulator,
      dev.balsa.remote;
  exports dev.balsa.raft.service.shape to
      dev.balsa.jdbc,
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.service.snapshot to
      dev.balsa.raft.simulator;
  exports dev.balsa.raft.tls.pem to
      dev.balsa.raft.netty,
      dev.balsa.remote,
      dev.balsa.server;
}
