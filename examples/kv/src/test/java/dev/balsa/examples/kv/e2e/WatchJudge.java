// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.proto.Event;
import dev.balsa.examples.kv.proto.KeyValue;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.raft.checker.workload.WatchCheck;
import dev.balsa.raft.checker.workload.WatchCheck.Message;
import dev.balsa.raft.checker.workload.WatchCheck.Version;
import dev.balsa.raft.checker.workload.WatchCheck.Watch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Has {@link WatchCheck} judge what watches of real members were told. */
public final class WatchJudge {
  private static final long FIRST_REVISION = 2;

  private final List<Version> written = new ArrayList<>();

  /** A writer was told that this is the state of a key since that revision. */
  void written(long revision, String key, boolean isPut, String value) {
    written.add(new Version(revision, key, isPut ? value : null));
  }

  /**
   * Judges what these watches were told.
   *
   * @param lastRevision the last that there is
   * @param lastCompacted the last revision up to which the past was given up
   * @throws AssertionError naming the promise that was broken
   */
  void judge(Collection<RecordedWatch.Part> parts, long lastRevision, long lastCompacted) {
    List<Watch> watches = parts.stream().map(WatchJudge::watch).toList();
    assertThat(WatchCheck.check(written, watches, FIRST_REVISION, lastRevision, lastCompacted))
        .isEmpty();
    for (Watch watch : watches) {
      watch
          .messages()
          .forEach(said -> said.events().forEach(event -> written.add(event.version())));
    }
  }

  /** In which revision each value was put; known once watches were judged. */
  Map<String, Long> revisionsByValue() {
    Map<String, Long> revisions = new HashMap<>();
    written.stream()
        .filter(version -> version.value() != null)
        .forEach(version -> revisions.put(version.value(), version.revision()));
    return revisions;
  }

  private static Watch watch(RecordedWatch.Part part) {
    List<Message> messages = new ArrayList<>();
    for (WatchResponse said : part.said()) {
      if (!said.getCreated() && !said.getCanceled()) {
        messages.add(message(said));
      }
    }
    RecordedWatch.Interest interest = part.interest();
    return new Watch(
        version -> interest.includes(version.key(), version.value() != null),
        part.start(),
        messages);
  }

  /** Events or a progress notification, as the checker takes them. */
  public static Message message(WatchResponse response) {
    return new Message(
        response.getHeader().getRevision(),
        response.getEventsList().stream().map(WatchJudge::event).toList());
  }

  private static WatchCheck.Event event(Event event) {
    KeyValue now = event.getKv();
    boolean isPut = event.getType() == Event.EventType.PUT;
    return new WatchCheck.Event(
        version(now, isPut),
        now.getCreateRevision() == now.getModRevision(),
        event.hasPrevKv() ? version(event.getPrevKv(), true) : null);
  }

  private static Version version(KeyValue kv, boolean isPut) {
    return new Version(
        kv.getModRevision(),
        kv.getKey().toStringUtf8(),
        isPut ? kv.getValue().toStringUtf8() : null);
  }
}
