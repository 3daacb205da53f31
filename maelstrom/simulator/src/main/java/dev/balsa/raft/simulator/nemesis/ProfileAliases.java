// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The short codes that name profiles in the release. They stay valid; new profiles get none. */
@NullMarked
public final class ProfileAliases {

  private static final Map<String, String> NAMES =
      Map.ofEntries(
          Map.entry("N01", "leader-isolated"),
          Map.entry("N02", "leader-rejoins"),
          Map.entry("N03", "deaf-leader"),
          Map.entry("N04", "deaf-follower"),
          Map.entry("N05", "mute-follower"),
          Map.entry("N06", "star-network"),
          Map.entry("N07", "broken-triangle"),
          Map.entry("N08", "star-network-stale-hub"),
          Map.entry("N09", "bridge-partition"),
          Map.entry("N10", "ring-partition"),
          Map.entry("N11", "lossy-member"),
          Map.entry("N12", "clogged-links"),
          Map.entry("N13", "stale-messages"),
          Map.entry("N14", "message-storm"),
          Map.entry("P01", "leader-crashes"),
          Map.entry("P02", "power-cuts-at-io"),
          Map.entry("P03", "rolling-kills"),
          Map.entry("P04", "leader-paused"),
          Map.entry("P05", "majority-paused"),
          Map.entry("P06", "crashes-at-io"),
          Map.entry("P07", "crashes-at-snapshot"),
          Map.entry("P08", "crash-loop"),
          Map.entry("M01", "interrupted-membership-change"),
          Map.entry("M02", "early-membership-change"),
          Map.entry("M03", "leader-removed"),
          Map.entry("M04", "removed-member-campaigns"),
          Map.entry("M05", "missed-promotion"),
          Map.entry("M06", "foreign-member"),
          Map.entry("M07", "replace-all-members"),
          Map.entry("U01", "rolling-upgrade"),
          Map.entry("C01", "clock-jumps"),
          Map.entry("C02", "clock-drift"),
          Map.entry("T01", "failed-leadership-transfer"),
          Map.entry("T02", "idle-connections"),
          Map.entry("P09", "disk-wiped"),
          Map.entry("P10", "disk-restored"),
          Map.entry("D01", "disk-full"),
          Map.entry("D02", "majority-disks-full"),
          Map.entry("D03", "majority-disks-freed"),
          Map.entry("D04", "leader-disk-stall"),
          Map.entry("D05", "bit-rot"));

  private ProfileAliases() {}

  /** The profile name that this code stands for; any other text is returned unchanged. */
  public static String resolve(String code) {
    return NAMES.getOrDefault(code, code);
  }

  /** The code of the profile with this name; empty if it has none. */
  public static String codeOf(String name) {
    return NAMES.keySet().stream().filter(code -> resolve(code).equals(name)).findAny().orElse("");
  }
}
