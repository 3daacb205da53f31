// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Compares what watches of a store with revisions were told with what happened, which is what all
 * of them together and the writers were told: every revision is in it, or nobody has kept a
 * promise.
 *
 * <p>The promises, as etcd names them: only what matches (Filter), revisions never go back
 * (Ordered), nothing twice (Unique), no revision in two pieces (Atomic), nothing at or before an
 * announced revision (Bookmarkable), the right first event (Resumable), nothing left out
 * (Reliable), what was there before (PrevKV), and whether anything was (IsCreate).
 */
public final class WatchCheck {
  /**
   * What became of a key.
   *
   * @param value null if it was deleted
   */
  public record Version(long revision, String key, String value) {}

  /**
   * What a watch was told of a key.
   *
   * @param isCreation whether it says that there was nothing before
   * @param previous what it says that was there before; null if it does not say
   */
  public record Event(Version version, boolean isCreation, Version previous) {}

  /**
   * What a watch was told at once.
   *
   * @param revision without events: up to which there are no others
   */
  public record Message(long revision, List<Event> events) {
    private long last() {
      return events.isEmpty() ? revision : events.get(events.size() - 1).version.revision;
    }
  }

  /**
   * A watch, until it ended.
   *
   * @param interest what it is to be told of
   * @param start the first revision that it is to be told of
   * @param messages all that it was told
   */
  public record Watch(Predicate<Version> interest, long start, List<Message> messages) {
    /** Up to which revision it was told everything. */
    public long told() {
      return messages.stream().mapToLong(Message::last).reduce(start - 1, Math::max);
    }
  }

  private final NavigableMap<Long, NavigableMap<String, Version>> log = new TreeMap<>();
  private final Map<Version, Version> previous = new HashMap<>();
  private final List<String> wrong = new ArrayList<>();
  private final long compacted;

  private WatchCheck(long compacted) {
    this.compacted = compacted;
  }

  /**
   * What is wrong.
   *
   * @param written what writers were told
   * @param first the first revision that there is
   * @param last the last one
   * @param compacted the last one of those of which the past may be forgotten
   */
  public static List<String> check(
      Collection<Version> written,
      Collection<Watch> watches,
      long first,
      long last,
      long compacted) {
    WatchCheck check = new WatchCheck(compacted);
    written.forEach(check::add);
    for (Watch watch : watches) {
      watch.messages.forEach(said -> said.events.forEach(event -> check.add(event.version)));
    }
    for (long revision = first; revision <= last; revision++) {
      if (!check.log.containsKey(revision)) {
        check.wrong.add("nobody was told of revision " + revision);
      }
    }
    check.findPrevious();
    watches.forEach(check::check);
    return check.wrong;
  }

  private void add(Version version) {
    Version known =
        log.computeIfAbsent(version.revision, revision -> new TreeMap<>())
            .putIfAbsent(version.key, version);
    if (known != null && !known.equals(version)) {
      wrong.add("others were told " + known + ": " + version);
    }
  }

  private void findPrevious() {
    Map<String, Version> state = new HashMap<>();
    for (NavigableMap<String, Version> revision : log.values()) {
      for (Version version : revision.values()) {
        Version before = state.put(version.key, version);
        if (before != null && before.value != null) {
          previous.put(version, before);
        }
      }
    }
  }

  private void check(Watch watch) {
    List<Version> told = new ArrayList<>();
    long announced = watch.start - 1;
    for (Message message : watch.messages) {
      if (!message.events.isEmpty() && message.events.get(0).version.revision <= announced) {
        wrong.add(
            "Ordered, Unique, Atomic or Bookmarkable: after revision "
                + announced
                + " came "
                + message.events.get(0));
      }
      announced = Math.max(announced, message.last());
      for (Event event : message.events) {
        checkPast(event);
        told.add(event.version);
      }
    }
    List<Version> wanted = new ArrayList<>();
    long last = watch.told();
    log.subMap(watch.start, true, Math.max(watch.start, last), true)
        .values()
        .forEach(revision -> wanted.addAll(revision.values()));
    wanted.removeIf(version -> version.revision > last || !watch.interest.test(version));
    compare(told, wanted);
  }

  private void compare(List<Version> told, List<Version> wanted) {
    for (int i = 0; i < Math.max(told.size(), wanted.size()); i++) {
      Version is = i < told.size() ? told.get(i) : null;
      Version should = i < wanted.size() ? wanted.get(i) : null;
      if (!Objects.equals(is, should)) {
        wrong.add(
            "Filter, Ordered, Unique, Resumable or Reliable: event "
                + i
                + " is "
                + is
                + ", and should be "
                + should);
        return;
      }
    }
  }

  /** Whether the event tells rightly what was there before. */
  private void checkPast(Event event) {
    Version before = previous.get(event.version);
    if (event.version.value != null && event.isCreation != (before == null)) {
      wrong.add("IsCreate: " + event + " after " + before);
    }
    // It may be forgotten by a compaction, and only by one.
    boolean isForgotten = event.previous == null && event.version.revision <= compacted;
    if (!isForgotten && !Objects.equals(event.previous, before)) {
      wrong.add("PrevKV: " + event + " after " + before);
    }
  }
}
