// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.examples.kv.e2e.WatchJudge;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.examples.kv.store.KeyRange;
import dev.balsa.examples.kv.store.State;
import dev.balsa.examples.kv.watch.EventBatch;
import dev.balsa.examples.kv.watch.WatchCreation;
import dev.balsa.examples.kv.watch.WatchFilter;
import dev.balsa.examples.kv.watch.WatchHub;
import dev.balsa.examples.kv.watch.WatchSink;
import dev.balsa.examples.kv.watch.WatchStream;
import dev.balsa.raft.checker.workload.WatchCheck;
import dev.balsa.raft.checker.workload.WatchCheck.Message;
import dev.balsa.raft.checker.workload.WatchCheck.Watch;
import dev.balsa.raft.simulator.Chance;
import java.util.ArrayList;
import java.util.List;

/**
 * A client that watches a prefix from the first revision on. It stops reading at random, asks for
 * progress, and after a compaction error starts again at the compact revision.
 */
final class SimulatedWatcher implements WatchSink {
  private final String prefix;
  private final Chance chance;
  private final SimulatedService service;
  private final List<String> problems;
  private final WatchStream stream;

  /** The last one is active. */
  private final List<Watch> watches = new ArrayList<>();

  private boolean isReading = true;
  private boolean isDraining;
  private boolean isStarting;

  SimulatedWatcher(
      WatchHub hub, String prefix, Chance chance, SimulatedService service, List<String> problems) {
    this.chance = chance;
    this.prefix = prefix;
    this.service = service;
    this.problems = problems;
    this.stream = hub.open(this);
    watchFrom(State.FIRST_REVISION + 1);
  }

  private void watchFrom(long start) {
    isStarting = true;
    watches.add(new Watch(version -> version.key().startsWith(prefix), start, new ArrayList<>()));
    KeyRange range = new KeyRange(prefix.getBytes(UTF_8), (prefix + "~").getBytes(UTF_8));
    WatchFilter filter = new WatchFilter(range, true, true, true);
    stream.create(new WatchCreation(watches.size(), filter, start, true, false));
  }

  private Watch active() {
    return watches.get(watches.size() - 1);
  }

  void act() {
    isDraining = false;
    if (chance.oneIn(6)) {
      isReading = !isReading;
    }
    if (chance.oneIn(4)) {
      stream.requestProgress();
    }
  }

  /** Reads whatever comes, until it acts again. */
  void resume() {
    isReading = true;
    isDraining = true;
  }

  /** The revision up to which it has received everything. */
  long told() {
    return active().told();
  }

  /** Compares all that it has received with the model's writes. */
  void check() {
    ServiceModel last = service.newest();
    problems.addAll(
        WatchCheck.check(
            service.written,
            watches,
            State.FIRST_REVISION + 1,
            last.revision(),
            last.compactRevision()));
  }

  boolean isReading() {
    return isReading;
  }

  /** Like a socket's buffer, it may fill or drain between any two calls of the hub. */
  @Override
  public boolean isReady() {
    return isDraining || (isReading && !chance.oneIn(4));
  }

  @Override
  public void events(long id, long revision, EventBatch batch, boolean mayFragment) {
    try {
      active().messages().add(WatchJudge.message(WatchResponse.parseFrom(batch.encoded())));
    } catch (InvalidProtocolBufferException e) {
      problems.add("events cannot be parsed: " + e);
    }
  }

  @Override
  public void progress(long id, long revision) {
    // The hub notifies at every run; a repeated notification adds nothing.
    if (revision > told()) {
      active().messages().add(new Message(revision, List.of()));
    }
  }

  @Override
  public void progress(long revision) {
    // Until the hub has created the next watch, this is about one that has ended.
    if (!isStarting) {
      progress(watches.size(), revision);
    }
  }

  @Override
  public void compacted(long id, long revision, long compactRevision) {
    if (compactRevision <= told() + 1 || compactRevision > service.newest().compactRevision()) {
      problems.add("a watcher at revision " + told() + " was compacted at " + compactRevision);
    }
    watchFrom(compactRevision);
  }

  @Override
  public void created(long id, long revision) {
    isStarting = false;
  }

  @Override
  public void refused(long revision, String reason) {
    problems.add("a watch was refused: " + reason);
  }

  @Override
  public void canceled(long id, long revision) {
    problems.add("a watch was canceled");
  }

  @Override
  public void failed() {
    problems.add("a watch stream failed");
  }
}
