// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.netty.tls.Certificates;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The whole contract once more, between members that prove who they are. */
@Tag("slow")
class TlsContractTest extends NettyTransportContractTest {
  private static Certificates certificates;

  @BeforeAll
  static void makeCertificates(@TempDir Path directory) {
    certificates = new TestAuthority(directory).certificates("127.0.0.1");
  }

  @Override
  protected NettyTransport.Builder builder() {
    return NettyTransport.builder().tls(certificates);
  }
}
