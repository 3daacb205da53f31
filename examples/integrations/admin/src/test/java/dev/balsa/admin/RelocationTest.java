// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.TestCluster;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** Checks balsa-remote's jar, which exists only after that module's own tests. */
@Timeout(120)
@Tag("slow")
class RelocationTest {
  @Test
  void jarNeitherNeedsNorOffersGrpcNettyOrProtobuf(@TempDir Path directory) throws Exception {
    File file = new File(location(RemoteClient.class).toURI());
    assumeTrue(file.isFile(), "balsa-remote is not packaged");
    try (JarFile jar = new JarFile(file)) {
      assertThat(
              jar.stream()
                  .map(JarEntry::getName)
                  .filter(name -> name.endsWith(".class") || name.matches("META-INF/services/.+")))
          .allMatch(name -> name.matches("(META-INF/services/)?dev.balsa.remote.*"));
    }
    URL[] path =
        Stream.of(RemoteClient.class, Codec.class, RawNode.class, Logger.class, Application.class)
            .map(RelocationTest::location)
            .toArray(URL[]::new);
    try (TestCluster cluster = new TestCluster();
        URLClassLoader alone = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
      String address = cluster.start(directory, 1, false, server -> server).host(1).address;
      assertThat(
              alone
                  .loadClass(Application.class.getName())
                  .getMethod("addFive", String.class)
                  .invoke(null, address))
          .isEqualTo(5L);
    }
  }

  private static URL location(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  public static final class Application {
    private Application() {}

    public static long addFive(String address) throws Exception {
      try (var client =
          RemoteClient.builder(address)
              .build(new Protocol<>(Codec.LONG, Codec.LONG, Codec.STRING, Codec.LONG))) {
        return client.propose(5L).get().result();
      }
    }
  }
}
