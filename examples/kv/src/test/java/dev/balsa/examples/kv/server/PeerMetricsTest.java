// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.trial.Ports;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The metrics behind etcd's alerts for slow and unreachable peers. */
@Tag("slow")
class PeerMetricsTest {
  private static final String ROUND_TRIP = "etcd_network_peer_round_trip_time_seconds";
  private static final String FAILURES = "etcd_network_peer_sent_failures_total";

  @TempDir private Path directory;

  private final String first = "http://127.0.0.1:" + Ports.reserve();
  private final String second = "http://127.0.0.1:" + Ports.reserve();

  @Test
  @Timeout(300)
  void aLivePeerHasRoundTripTimesAndAStoppedOneHasSendFailures() throws Exception {
    try (KvMember a = start("a", first)) {
      double failures;
      try (KvMember b = start("b", second)) {
        awaitAbove(b, ROUND_TRIP + "_count", 0);
        assertThat(read(b, ROUND_TRIP + "_sum")).isPositive();
        failures = read(a, FAILURES);
      }
      awaitAbove(a, FAILURES, failures);
    }
  }

  private KvMember start(String name, String peerUrl) throws Exception {
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs(
        "--name=" + name,
        "--data-dir=" + directory.resolve(name),
        "--wal-segment-mib=1",
        "--listen-client-urls=http://127.0.0.1:0",
        "--listen-peer-urls=" + peerUrl,
        "--initial-cluster=a=" + first + ",b=" + second);
    return KvMember.start(parser.<ServerCommand>getCommand().call());
  }

  private static void awaitAbove(KvMember member, String name, double value) throws Exception {
    await(() -> read(member, name) > value);
  }

  /** The value for the member's only peer. */
  private static double read(KvMember member, String name) throws Exception {
    try (var http =
        new HttpConnection(new Socket(InetAddress.getLoopbackAddress(), member.clientPort()))) {
      Matcher sample =
          Pattern.compile(name + "\\{To=\"[0-9a-f]+\"} (.*)").matcher(http.get("/metrics").body());
      return sample.find() ? Double.parseDouble(sample.group(1)) : 0;
    }
  }
}
