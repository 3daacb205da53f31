// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.time;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.util.DataFiles;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What happened: a hash over every event since the world began, and the last of them for people to
 * read.
 *
 * <p>Two runs of one seed have the same hash, or something in them is not determined by the seed.
 */
public final class Trace {
  /** Sees each event as it happens. */
  public interface Observer {
    void on(String what, long member, Object detail);
  }

  /** A detail that names its event more precisely than the kind does. */
  public interface Marked {
    String mark();
  }

  private static final int KEPT = 2_000;
  private static final int SHOWN_COMMANDS = 3;

  private final Scheduler scheduler;
  private final long[] times = new long[KEPT];
  private final String[] kinds = new String[KEPT];
  private final long[] members = new long[KEPT];
  private final Object[] details = new Object[KEPT];
  private Observer observer = (what, member, detail) -> {};
  private Consumer<String> reader;
  private final Map<Long, Function<byte[], String>> commands = new TreeMap<>();
  private long count;
  private long hash;

  public Trace(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /**
   * Notes an event.
   *
   * @param what its kind
   * @param member whom it befell, 0 for nobody
   * @param digest what distinguishes it from others of its kind; goes into the hash
   * @param detail for people; its text must never change afterwards
   */
  public void note(String what, long member, long digest, Object detail) {
    long kind = (what.hashCode() + member) * 0x9e3779b97f4a7c15L;
    hash = Digests.mix(Digests.mix(hash ^ scheduler.now()) + kind ^ digest);
    int at = (int) (count % KEPT);
    times[at] = scheduler.now();
    kinds[at] = what;
    members[at] = member;
    details[at] = detail;
    if (reader != null) {
      reader.accept(line(scheduler.now(), what, member, detail));
    }
    count++;
    observer.on(what, member, detail);
  }

  public void observe(Observer newObserver) {
    observer = newObserver;
  }

  /** Adds an observer, which sees each event before the present one can react to it. */
  public void alsoObserve(Observer first) {
    Observer second = observer;
    observer =
        (what, member, detail) -> {
          first.on(what, member, detail);
          second.on(what, member, detail);
        };
  }

  /** From now on each event is told to somebody as well. */
  public void tell(Consumer<String> newReader) {
    reader = newReader;
  }

  /** The detail of an event that concerns a message. */
  public record InGroup(long group, Message message) {}

  /** Sets how this group's commands are printed. */
  public void describeCommandsBy(long group, Function<byte[], String> describer) {
    commands.put(group, describer);
  }

  /** Notes an event that its text describes in full. */
  public void note(String what, long member, String detail) {
    // The text may name a file, and a seed has the same hash on every system.
    String portable = DataFiles.isWindows() ? detail.replace('\\', '/') : detail;
    note(what, member, portable.hashCode(), detail);
  }

  /** How many events there were. */
  public long count() {
    return count;
  }

  /** 16 hex digits over every event. */
  public String hash() {
    return String.format("%016x", Digests.mix(hash ^ count));
  }

  /** The last {@code lines} events, a line each, oldest first. */
  public String last(int lines) {
    StringBuilder text = new StringBuilder();
    long from = Math.max(0, count - Math.min(lines, KEPT));
    for (long i = from; i < count; i++) {
      int at = (int) (i % KEPT);
      text.append(line(times[at], kinds[at], members[at], details[at])).append('\n');
    }
    return text.toString();
  }

  /** How something has ended. Where a failure came from says nothing new, and is long. */
  public static String outcome(Object result, Throwable failure) {
    return failure == null ? "with " + Payloads.describe(result) : "refused or unknown: " + failure;
  }

  /** Written only when somebody asks: most runs are never read. */
  private String line(long at, String what, long member, Object detail) {
    String who = member == 0 ? "  " : "m" + member;
    String text =
        detail instanceof InGroup sent ? describe(sent.group, sent.message) : detail.toString();
    return String.format(Locale.ROOT, "%14.6f ms  %s  %-12s %s", at / 1e6, who, what, text);
  }

  private String describe(long group, Message message) {
    List<byte[]> payloads = List.of();
    if (message instanceof Propose propose) {
      payloads = propose.payloads();
    } else if (message instanceof AppendEntries append) {
      payloads =
          append.entries().stream()
              .filter(entry -> entry.type() == EntryType.NORMAL)
              .map(Entry::data)
              .toList();
    }
    String shown =
        payloads.stream()
            .limit(SHOWN_COMMANDS)
            .map(commands.getOrDefault(group, Payloads::describe))
            .collect(Collectors.joining(", "));
    return "m"
        + message.from()
        + " -> m"
        + message.to()
        + (group == 1 ? " " : " group " + group + " ")
        + message.toString().replaceAll("route=Route\\[[^]]*\\], |, payloads=\\[[^]]*\\]", "")
        + (payloads.isEmpty() ? "" : " " + shown)
        + (payloads.size() > SHOWN_COMMANDS ? ", ..." : "");
  }
}
