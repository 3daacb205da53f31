// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.server.BalsaServer;
import java.nio.file.Path;

/**
 * One of the three members on loopback that {@code bin/locks} runs. It derives the settings from
 * the arguments DIRECTORY PORT ID. Any other arguments go to {@link LockService}.
 */
class LockServer {
  public static void main(String[] args) {
    if (args.length == 3 && args[1].matches("\\d+") && args[2].matches("\\d+")) {
      run(Path.of(args[0], args[2]), Integer.parseInt(args[1]), Long.parseLong(args[2]));
    } else {
      LockService.main(args);
    }
  }

  private static void run(Path directory, int port, long id) {
    BalsaServer.of(Locks.PROTOCOL, new Locks(), Locks::holder)
        .onStart(server -> System.out.println("member " + id + " serves " + server.remoteAddress()))
        .run(
            "--id=" + id,
            "--data-dir=" + directory.toAbsolutePath(),
            "--members=1=%s,2=%s,3=%s"
                .formatted(address(port + 11L), address(port + 12L), address(port + 13L)),
            "--cluster-token=locks",
            "--remote.bind=" + address(port + id),
            "--remote.allow-any-admin",
            "--wal.segment-bytes=4MB");
  }

  private static String address(long port) {
    return "127.0.0.1:" + port;
  }
}
