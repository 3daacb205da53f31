// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.raft.architecture.PackageRules;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class ArchitectureTest extends PackageRules {
  ArchitectureTest() {
    super(moduleOf(Jobs.class));
  }
}
