// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.address;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Name resolution over a model of the JVM's cache, on a virtual clock. */
class NameResolverTest {
  private record Cached(String address, long expiresMillis) {}

  private final Map<String, String> dns = new HashMap<>();
  private final Map<String, Cached> cache = new HashMap<>();
  private boolean dnsRespectsCase;
  private long nowMillis = -50_000;
  private Path hosts;
  private NameResolver resolver;

  @BeforeEach
  void create(@TempDir Path directory) {
    hosts = directory.resolve("hosts");
    resolver = new NameResolver(hosts, this::jvm, () -> TimeUnit.MILLISECONDS.toNanos(nowMillis));
  }

  /** As InetAddress: caches by exact spelling, an address for 30 s and a failure for 10 s. */
  private InetAddress[] jvm(String host) throws UnknownHostException {
    Cached cached = cache.get(host);
    if (cached == null || cached.expiresMillis <= nowMillis) {
      String address = dns.get(dnsRespectsCase ? host : host.toLowerCase(Locale.ROOT));
      cached = new Cached(address, nowMillis + (address == null ? 10_000 : 30_000));
      cache.put(host, cached);
    }
    if (cached.address == null) {
      throw new UnknownHostException(host);
    }
    return InetAddress.getAllByName(cached.address);
  }

  private List<String> resolve(String host) throws UnknownHostException {
    return resolver.resolve(new Address(host, 1)).stream()
        .map(each -> each.getAddress().getHostAddress())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"raft-0.cluster.test, 500", "a.test, 1001", "node1, 2067", "db1, 10334"})
  @Tag("slow")
  void movedNameIsSeenWithinTheDocumentedTime(String name, long boundMillis) throws Exception {
    for (int move = 1; move < 250; move++) {
      dns.put(name, "127.0.0." + move);
      // Looked up all the time, as by a link that redials.
      for (long end = nowMillis + boundMillis; nowMillis < end; ) {
        resolve(name);
        nowMillis = Math.min(end, nowMillis + 100);
      }
      assertThat(resolve(name)).containsExactly("127.0.0." + move);
      nowMillis += 37;
    }
    assertThat(cache).hasSizeLessThanOrEqualTo(256);
  }

  @Test
  void newNameIsSeenDespiteTheNegativeCache() throws Exception {
    assertThatThrownBy(() -> resolve("raft.test")).isInstanceOf(UnknownHostException.class);
    dns.put("raft.test", "127.0.0.2");
    nowMillis += 500;
    assertThat(resolve("raft.test")).containsExactly("127.0.0.2");
  }

  @Test
  void resolverThatRespectsCaseGetsTheNameAsWritten() throws Exception {
    dnsRespectsCase = true;
    dns.put("Raft.test.", "127.0.0.2");
    for (int i = 0; i < 4; i++, nowMillis += 500) {
      assertThat(resolve("Raft.test.")).containsExactly("127.0.0.2");
    }
  }

  @Test
  void hostsFileOverridesDnsAndIsReadEachTime() throws IOException {
    dns.put("b", "127.0.0.9");
    Files.writeString(hosts, "# 127.0.0.3 b\n::1 b\n127.0.0.4 ab # b\n127.0.0.2\ta B\r\nbad b\n");
    assertThat(resolve("b.")).containsExactly("127.0.0.2", "0:0:0:0:0:0:0:1");
    Files.writeString(hosts, "127.0.0.5 b\n");
    assertThat(resolve("b")).containsExactly("127.0.0.5");
    Files.writeString(hosts, "");
    assertThat(resolve("b")).containsExactly("127.0.0.9");
  }
}
