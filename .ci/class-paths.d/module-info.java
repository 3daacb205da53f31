// SPDX-License-Identifier: Apache-2.0

/** The application for the runs on the module path. */
module consumer {
  requires dev.balsa.raft.netty;
  requires dev.balsa.raft.wal;
  requires dev.balsa.remote;
  requires io.netty.common;
  requires io.netty.transport;
}
