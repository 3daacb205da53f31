// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The features that {@code --feature-gates} switches, under etcd's names where it has them. */
@NullMarked
public enum FeatureGate {
  INITIAL_CORRUPT_CHECK("InitialCorruptCheck", Stage.ALPHA, true),
  COMPACT_HASH_CHECK("CompactHashCheck", Stage.ALPHA, true),
  LEASE_READS("LeaseReads", Stage.ALPHA, true),
  PRIORITY_REQUEST("PriorityRequest", Stage.ALPHA, false),
  SET_MEMBER_LOCAL_ADDR("SetMemberLocalAddr", Stage.ALPHA, false),
  STOP_GRPC_SERVICE_ON_DEFRAG("StopGRPCServiceOnDefrag", Stage.ALPHA, false),
  FAST_LEASE_KEEP_ALIVE("FastLeaseKeepAlive", Stage.BETA, false),
  TXN_MODE_WRITE_WITH_SHARED_BUFFER("TxnModeWriteWithSharedBuffer", Stage.BETA, false),
  LEASE_CHECKPOINT("LeaseCheckpoint", Stage.STABLE, true),
  LEASE_CHECKPOINT_PERSIST("LeaseCheckpointPersist", Stage.STABLE, true);

  /** Alpha features are off by default, beta features on by default, stable ones always on. */
  public enum Stage {
    ALPHA,
    BETA,
    STABLE
  }

  private final String title;
  private final Stage stage;
  private final boolean hasEffect;

  FeatureGate(String title, Stage stage, boolean hasEffect) {
    this.title = title;
    this.stage = stage;
    this.hasEffect = hasEffect;
  }

  /** Its name in the flag and the metric. */
  public String title() {
    return title;
  }

  /** How mature it is. */
  public Stage stage() {
    return stage;
  }

  /** Its line in the help text. */
  String describe() {
    return "%s=true|false (%s - default=%s%s)"
        .formatted(title, stage, stage != Stage.ALPHA, hasEffect ? "" : ", no effect");
  }

  /**
   * The gates that are on.
   *
   * @param items such as {@code InitialCorruptCheck=true}; the last one for a gate counts, and
   *     {@code AllAlpha} and {@code AllBeta} set those that are not named
   * @throws IllegalArgumentException if an item is malformed or names no gate
   */
  static Set<FeatureGate> enabled(List<String> items, Consumer<String> warn) {
    Map<String, Boolean> stated = new LinkedHashMap<>();
    List<String> titles = new ArrayList<>(List.of("AllAlpha", "AllBeta"));
    Stream.of(values()).forEach(gate -> titles.add(gate.title));
    for (String item : items) {
      String[] parts = item.split("\\s*=\\s*", 2);
      if (!titles.contains(parts[0])) {
        throw new IllegalArgumentException(
            "--feature-gates: unknown gate '" + parts[0] + "'; use " + String.join(", ", titles));
      }
      if (parts.length == 1 || !parts[1].matches("(?i)true|t|1|false|f|0")) {
        throw new IllegalArgumentException(
            "--feature-gates: write " + parts[0] + "=true or =false, not '" + item + "'");
      }
      stated.put(parts[0], parts[1].matches("(?i)true|t|1"));
    }
    // AllAlpha must not make reads depend on clocks.
    stated.putIfAbsent(LEASE_READS.title, false);
    Set<FeatureGate> enabled = EnumSet.noneOf(FeatureGate.class);
    for (FeatureGate gate : values()) {
      boolean isOn =
          switch (gate.stage) {
            case ALPHA -> stated.getOrDefault(gate.title, stated.getOrDefault("AllAlpha", false));
            case BETA -> stated.getOrDefault(gate.title, stated.getOrDefault("AllBeta", true));
            case STABLE -> true;
          };
      if (isOn) {
        enabled.add(gate);
      }
      // Not refused: false is etcd's default for the stable gates.
      if (isOn && !stated.getOrDefault(gate.title, true)) {
        warn.accept("the feature gate " + gate.title + " is stable and stays on");
      } else if (!gate.hasEffect && stated.containsKey(gate.title)) {
        warn.accept("the feature gate " + gate.title + " has no effect here");
      }
    }
    return Set.copyOf(enabled);
  }
}
