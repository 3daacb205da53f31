// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FeatureThresholdTest {
  @Test
  void aFeatureIsOnFromItsLevelAndOffAtAnUnknownLevel() {
    assertThat(GatedFeature.values())
        .allMatch(feature -> feature.isOn(feature.level()))
        .allMatch(feature -> feature.isOn(feature.level() + 1))
        .noneMatch(feature -> feature.isOn(feature.level() - 1))
        .noneMatch(feature -> feature.isOn(-1));
  }
}
