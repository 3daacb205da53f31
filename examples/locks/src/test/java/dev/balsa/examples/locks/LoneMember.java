// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;

import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Starts the one member on which the manual's examples run. */
final class LoneMember {
  private LoneMember() {}

  static <M extends Locks> BalsaServer<Command, Long, M> start(
      BalsaServer.Builder<Command, Long, M> service, Path directory) throws IOException {
    var server =
        service.start(
            Map.of(
                "id",
                1,
                "data-dir",
                directory,
                "members",
                "1=127.0.0.1:0",
                "remote.bind",
                "127.0.0.1:0",
                "wal.segment-bytes",
                "1MB",
                "node.request-timeout",
                DEADLINE_SECONDS + "s"));
    awaitSettled(server.group().node());
    return server;
  }
}
