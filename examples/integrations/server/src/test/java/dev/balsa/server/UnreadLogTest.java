// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeListener;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A server whose standard error is a pipe that is not read. */
@Tag("slow")
class UnreadLogTest extends Servers {
  private static final int MORE_THAN_A_PIPE_HOLDS = 2 << 20;

  /** Prints its management address once it is ready, and then logs a long line on its loop. */
  static final class Verbose implements NodeListener {
    private volatile boolean isReady;

    public static void main(String[] args) throws Exception {
      Verbose listener = new Verbose();
      var server = Total.server().host(host -> host.listener(listener)).start(args);
      await(server::isReady);
      listener.isReady = true;
      System.out.println(server.managementAddress());
      server.group().node().takeSnapshot().get();
    }

    @Override
    public void onSnapshotTaken(long group, SnapshotMetadata snapshot) {
      if (isReady) {
        isReady = false;
        LoggerFactory.getLogger(Verbose.class).error("x".repeat(MORE_THAN_A_PIPE_HOLDS));
      }
    }
  }

  private static int statusOf(String url) throws IOException {
    return ((HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY))
        .getResponseCode();
  }

  @Test
  void bothProbesFailUntilTheLogIsReadAgain() throws Exception {
    Process process =
        smallJvm(Verbose.class, soleMember("--remote.bind=", "--max-loop-stall=5s")).start();
    try {
      String port = "http://" + process.inputReader(UTF_8).readLine();
      await(() -> statusOf(port + "/livez") == 503);
      assertThat(statusOf(port + "/readyz")).isEqualTo(503);

      process.getErrorStream().readNBytes(MORE_THAN_A_PIPE_HOLDS);
      await(() -> statusOf(port + "/readyz") == 200);
      assertThat(statusOf(port + "/livez")).isEqualTo(200);
    } finally {
      process.destroyForcibly().waitFor();
    }
  }
}
