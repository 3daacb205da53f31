// SPDX-License-Identifier: Apache-2.0

/** Peers over TCP, by Netty. */
@SuppressWarnings("requires-automatic")
module dev.balsa.raft.netty {
  requires transitive dev.balsa.raft;
  requires io.netty.buffer;
  requires io.netty.codec;
  requires io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport;
  requires org.slf4j;
  requires static org.jspecify;

  // The jar contains a relocated copy of Protobuf, which uses the two JDK modules.
  requires static com.google.protobuf;
  requires java.logging;
  requires jdk.unsupported;

  exports dev.balsa.raft.netty;
  exports dev.balsa.raft.netty.tls;
}
