// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.raft.architecture.PackageRules;

class ArchitectureTest extends PackageRules {
  ArchitectureTest() {
    super(moduleOf(Jobs.class));
  }
}
