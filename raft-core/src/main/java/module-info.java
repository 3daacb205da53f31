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
  exports dev.balsa.raft.service;
  exports dev.balsa.raft.shard;
  exports dev.balsa.raft.spi;
  exports dev.balsa.raft.backup.replay to
      dev.balsa.server;
  exports dev.balsa.raft.diagnosis.status to
      dev.balsa.admin,
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.digest to
      dev.balsa.jdbc,
      dev.balsa.remote;
  exports dev.balsa.raft.health to
      dev.balsa.jdbc,
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.load to
      dev.balsa.raft.simulator,
      dev.balsa.remote;
  exports dev.balsa.raft.node.context to
      dev.balsa.remote;
  exports dev.balsa.raft.node.host to
      dev.balsa.raft.simulator;
  exports dev.balsa.raft.node.impl to
      dev.balsa.micrometer,
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.node.loop to
      dev.balsa.remote;
  exports dev.balsa.raft.node.machine to
      dev.balsa.jdbc,
      dev.balsa.micrometer,
      dev.balsa.raft.simulator,
      dev.balsa.raft.wal,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.placement to
      dev.balsa.admin,
      dev.balsa.raft.simulator;
  exports dev.balsa.raft.query to
      dev.balsa.jdbc,
      dev.balsa.remote,
      dev.balsa.rocksdb;
  exports dev.balsa.raft.release to
      dev.balsa.admin,
      dev.balsa.server,
      dev.balsa.spring;
  exports dev.balsa.raft.service.control to
      dev.balsa.examples.bench,
      dev.balsa.jdbc,
      dev.balsa.micrometer,
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.service.port to
      dev.balsa.raft.simulator,
      dev.balsa.remote;
  exports dev.balsa.raft.service.release to
      dev.balsa.admin,
      dev.balsa.remote;
  exports dev.balsa.raft.service.rewind to
      dev.balsa.server;
  exports dev.balsa.raft.service.shape to
      dev.balsa.jdbc,
      dev.balsa.raft.simulator,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.service.snapshot to
      dev.balsa.raft.simulator;
  exports dev.balsa.raft.tls to
      dev.balsa.examples.kv,
      dev.balsa.raft.netty,
      dev.balsa.remote;
  exports dev.balsa.raft.tls.pem to
      dev.balsa.admin,
      dev.balsa.raft.netty,
      dev.balsa.remote,
      dev.balsa.server;
  exports dev.balsa.raft.util to
      dev.balsa.admin,
      dev.balsa.examples.kv,
      dev.balsa.jdbc,
      dev.balsa.raft.netty,
      dev.balsa.raft.simulator,
      dev.balsa.raft.wal,
      dev.balsa.remote,
      dev.balsa.rocksdb,
      dev.balsa.server,
      dev.balsa.spring;
}
