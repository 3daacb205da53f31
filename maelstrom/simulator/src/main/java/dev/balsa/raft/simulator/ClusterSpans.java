// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.support.FailurePicture.Span;
import dev.balsa.raft.checker.support.FailurePicture.Span.Kind;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.time.Trace;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Records when members led, were down or paused, and which links were cut, for the picture of a
 * failed history. It adds no event, so a seed keeps its trace hash.
 */
@NullMarked
final class ClusterSpans {
  /** The network has the member id 0. */
  private record Key(long member, Kind kind) {}

  private final Map<Key, Span> open = new LinkedHashMap<>();
  private final List<Span> ended = new ArrayList<>();
  private LongSupplier clock = () -> 0;

  void watch(Trace trace, SimulatedNetwork network, LongSupplier nanos) {
    clock = nanos;
    trace.alsoObserve(this::onEvent);
    network.onCutsChanged(() -> onCuts(network.describeCuts()));
  }

  List<Span> spans() {
    List<Span> all = new ArrayList<>(ended);
    all.addAll(open.values());
    return all;
  }

  private void onEvent(String what, long member, Object detail) {
    switch (what) {
      case "status" -> {
        if (detail instanceof NodeView.Picture view && view.role() == RoleType.LEADER) {
          begin(member, Kind.LEADER, "m" + member + " leads term " + view.term());
        } else {
          end(member, Kind.LEADER);
        }
      }
      case "crash", "stopped" -> {
        end(member, Kind.LEADER);
        end(member, Kind.PAUSED);
        begin(member, Kind.DOWN, "m" + member + " is down");
      }
      case "start" -> end(member, Kind.DOWN);
      case "pause" -> begin(member, Kind.PAUSED, "m" + member + " is paused");
      case "resume" -> end(member, Kind.PAUSED);
      default -> {}
    }
  }

  private void onCuts(String cuts) {
    if (cuts.isEmpty()) {
      end(0, Kind.PARTITION);
    } else {
      begin(0, Kind.PARTITION, "cut: " + cuts);
    }
  }

  private void begin(long member, Kind kind, String label) {
    Span current = open.get(new Key(member, kind));
    if (current == null || !current.label().equals(label)) {
      end(member, kind);
      String row = member == 0 ? "network" : "member " + member;
      open.put(
          new Key(member, kind), new Span(row, kind, label, clock.getAsLong(), Long.MAX_VALUE));
    }
  }

  private void end(long member, Kind kind) {
    Span span = open.remove(new Key(member, kind));
    long now = clock.getAsLong();
    // A partition cuts its links one by one, at the same instant. A restart can be instant too.
    if (span != null && (span.fromNanos() < now || kind == Kind.DOWN)) {
      ended.add(new Span(span.row(), kind, span.label(), span.fromNanos(), now));
    }
  }
}
