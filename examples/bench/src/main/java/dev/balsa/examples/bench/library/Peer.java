// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.examples.bench.measure.BenchException;
import java.io.File;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Another Raft library. Its member is in the optional module {@code examples/bench/peers}. */
@NullMarked
public enum Peer {
  /** SOFAJRaft. */
  JRAFT("JRaftMember"),
  /** SOFAJRaft, with the load from a fourth process through its own RPC. */
  JRAFT_RPC("JRaftRpc"),

  /** SOFAJRaft, with lease reads at the leader in place of commands. */
  JRAFT_LEASE("JRaftLeaseReads"),
  /** Apache Ratis. */
  RATIS("RatisMember"),
  /** Aeron Cluster. */
  AERON("AeronMember");

  /** A member may use this many consecutive ports, starting at the one in its address. */
  public static final int PORTS = 5;

  private final String mainClass;

  Peer(String mainClass) {
    this.mainClass = "dev.balsa.examples.bench.peers." + mainClass;
  }

  /**
   * The class path of the peers' members: the benchmark's own classes, and the module's build. It
   * has none of Balsa's dependencies, because SOFAJRaft needs older versions of Netty and Protobuf.
   *
   * @param target the module's build directory
   */
  public static String classPath(Path target) {
    if (!Files.isDirectory(target.resolve("main")) || !Files.isDirectory(target.resolve("lib"))) {
      throw new BenchException(
          "the other libraries are not built in "
              + target
              + "; run: mvn -Ppeers -pl examples/bench/peers -am package -DskipTests");
    }
    String own = Peer.class.getProtectionDomain().getCodeSource().getLocation().toString();
    return String.join(
        File.pathSeparator,
        Path.of(URI.create(own)).toString(),
        target.resolve("main") + File.separator + "*",
        target.resolve("lib") + File.separator + "*");
  }

  String mainClass() {
    return mainClass;
  }

  List<String> javaOptions() {
    return this == AERON
        ? List.of(
            "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
            "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
            "-Dagrona.disable.bounds.checks=true")
        : List.of();
  }

  /** Its name on the command line and in reports. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
