// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A service with shards that keep a total, on three hosts with one JVM each. */
final class HostProcesses implements AutoCloseable {
  private final Path directory;
  private final List<String> founders = new ArrayList<>();
  private final List<String> remotes = new ArrayList<>();
  private final Map<Integer, Process> processes = new HashMap<>();

  HostProcesses(Path directory) throws IOException {
    this.directory = directory;
    for (int id = 1; id <= 3; id++) {
      founders.add(id + "=" + FreePorts.address());
      remotes.add(FreePorts.address());
    }
  }

  String remote(int id) {
    return remotes.get(id - 1);
  }

  void start(int id) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                HostProcesses.class.getName(),
                String.valueOf(id),
                directory.resolve("host" + id).toString(),
                remote(id)));
    command.addAll(founders);
    processes.put(
        id,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("host" + id + ".log").toFile())
            .start());
  }

  /** Kills the host, and takes its disk away. */
  void destroy(int id) throws IOException {
    processes.get(id).destroyForcibly().onExit().join();
    Files.move(directory.resolve("host" + id), directory.resolve("destroyed" + id));
  }

  @Override
  public void close() {
    processes.values().forEach(process -> process.destroyForcibly().onExit().join());
  }

  /** Takes the id, the directory, the remote address and the founders. */
  public static void main(String[] arguments) throws Exception {
    long id = Long.parseLong(arguments[0]);
    Members members =
        Members.of(List.of(arguments).subList(3, arguments.length).toArray(String[]::new));
    RaftHost host =
        RaftHost.builder()
            .preset()
            .self(id)
            .storage(Wal.in(WalConfig.of(Path.of(arguments[1])).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
            .bootstrap(members)
            .start();
    var shards =
        Shards.on(host, Codec.LONG, shard -> new TestCluster.Total())
            .supportedVersion(2)
            .clientAddress(arguments[2])
            .start();
    RemoteServer.of(TestCluster.PROTOCOL, host, shards, (machine, query) -> machine.total)
        .bind(arguments[2])
        .authorizer(Authorizer.ALLOW_ALL)
        .start();
    System.in.read(); // returns when the test's JVM has ended
    Runtime.getRuntime().halt(0);
  }
}
