// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.architecture.PackageRules;

class ArchitectureTest extends PackageRules {
  ArchitectureTest() {
    super(moduleOf(GroupService.class));
  }
}
