// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import dev.balsa.raft.architecture.PackageRules;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class ArchitectureTest extends PackageRules {
  ArchitectureTest() {
    super(moduleOf(BalsaServer.class));
  }
}
