// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import dev.balsa.raft.release.ReleaseId;
import java.io.IOException;
import java.net.URL;
import java.util.HexFormat;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes the builds of a machine that keeps no release. It reads only the jars' directories,
 * and may take a rebuild for another build.
 */
@NullMarked
public final class BuildHash {
  private static final Logger LOG = LoggerFactory.getLogger(BuildHash.class);

  private static final ClassValue<Long> HASHES =
      new ClassValue<>() {
        @Override
        protected Long computeValue(Class<?> machine) {
          try {
            return compute(machine);
          } catch (IOException e) {
            LOG.warn("cannot read the jars of {}, so no replay is checked", machine.getName(), e);
            return 0L;
          }
        }
      };

  private BuildHash() {}

  /** 0 for one of Balsa's own machines, and for one that is in no jar. */
  public static long of(Class<?> machine) {
    return HASHES.get(machine);
  }

  private static long compute(Class<?> machine) throws IOException {
    String path = KeptRelease.pathOf(machine.getName());
    URL url = SharedCode.isShared(path) ? null : machine.getResource("/" + path);
    if (url == null || !url.getProtocol().equals("jar")) {
      return 0;
    }
    try (OpenJars open = new OpenJars()) {
      open.addAllOf(machine.getClassLoader());
      open.addOwnerOf(url, path);
      Set<String> jars = new TreeSet<>();
      for (Jar jar : open.jars) {
        long sum = 0;
        for (ZipEntry entry : jar.entries.values()) {
          sum += entry.getCrc() * (entry.getName().hashCode() | 1L);
        }
        jars.add(Long.toHexString(sum));
      }
      return HexFormat.fromHexDigitsToLong(ReleaseId.hashOf(jars.toString()));
    }
  }
}
