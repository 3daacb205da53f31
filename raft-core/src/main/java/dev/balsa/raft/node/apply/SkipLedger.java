// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.DirectoryState.Skip;
import dev.balsa.raft.spi.SkipId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entries that one replica has promised not to apply, and those that it knows the group has
 * skipped. Both are stored in the directory's state until the log has dropped the entry.
 *
 * <p><b>Threads.</b> The one that starts the group, then its apply tasks.
 */
@NullMarked
public final class SkipLedger {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final int MAX_PROMISES = 4_096;

  private final HostContext context;
  private final long group;
  private final TreeMap<Long, Skip> byIndex = new TreeMap<>();

  SkipLedger(HostContext context, long group) {
    this.context = context;
    this.group = group;
    for (Skip skip : context.directory.state().skips()) {
      if (skip.group() == group) {
        byIndex.put(skip.entry().index(), skip);
      }
    }
  }

  /** Drops what concerns an earlier group with this id. */
  void keepOnly(long founding) {
    if (byIndex.values().removeIf(skip -> skip.entry().founding() != founding)) {
      store(0, isStored -> {});
    }
  }

  boolean isEmpty() {
    return byIndex.isEmpty();
  }

  /** Whether one of these consecutive entries may be promised or decided. */
  boolean concerns(List<Entry> entries) {
    if (byIndex.isEmpty()) {
      return false;
    }
    Long next = byIndex.ceilingKey(entries.get(0).index());
    return next != null && next <= entries.get(entries.size() - 1).index();
  }

  /** Whether the entry must not be applied, and the group has not decided yet. */
  boolean isPromised(Entry entry) {
    Skip skip = byIndex.get(entry.index());
    return skip != null && !skip.isDecided() && skip.entry().names(entry);
  }

  boolean isPromised(SkipId id) {
    return new Skip(group, id, false).equals(byIndex.get(id.index()));
  }

  boolean isDecided(SkipId id) {
    return new Skip(group, id, true).equals(byIndex.get(id.index()));
  }

  /** The same entries, with a replacement for each one that the group has skipped. */
  List<Entry> replaceSkipped(List<Entry> entries, @Nullable EntrySkipper skipper) {
    if (skipper == null || !concerns(entries)) {
      return entries;
    }
    List<Entry> replaced = new ArrayList<>(entries);
    replaced.replaceAll(entry -> replaceIfSkipped(entry, byIndex.get(entry.index()), skipper));
    return replaced;
  }

  /** What to apply for this entry, given what is known of a skip at its index. */
  public static Entry replaceIfSkipped(Entry entry, @Nullable Skip skip, EntrySkipper skipper) {
    // A corrupt entry must not get a new checksum.
    return skip != null && skip.isDecided() && skip.entry().names(entry) && entry.intact()
        ? Entry.of(entry.id(), entry.type(), skipper.replacement(skip.entry(), entry.data()))
        : entry;
  }

  /** An entry that the group has skipped and the state at {@code applied} has not; or null. */
  @Nullable SkipId firstWronglyApplied(long applied, EntrySkipper skipper) {
    return firstWronglyApplied(byIndex, applied, skipper);
  }

  /** The same among these skips. */
  public static @Nullable SkipId firstWronglyApplied(
      NavigableMap<Long, Skip> byIndex, long applied, EntrySkipper skipper) {
    return byIndex.headMap(applied, true).values().stream()
        // The source of a recovery may never have had the entry, or the decision.
        .filter(
            skip -> Founding.generationOf(skip.entry().index()) == Founding.generationOf(applied))
        .filter(skip -> skip.isDecided() && !skipper.hasSkipped(skip.entry()))
        .map(Skip::entry)
        .findFirst()
        .orElse(null);
  }

  /** Takes effect at once. {@code onStored} learns, on any thread, whether it is durable. */
  void promise(SkipId id, long firstIndex, Consumer<Boolean> onStored) {
    if (byIndex.tailMap(firstIndex).size() >= MAX_PROMISES) {
      LOG.warn("group {}: the log holds {} skipped entries; compact it", group, MAX_PROMISES);
      onStored.accept(false);
      return;
    }
    byIndex.put(id.index(), new Skip(group, id, false));
    store(firstIndex, onStored);
  }

  /** Need not be durable: the decision is in the log, where a halted replica finds it again. */
  void decide(SkipId id, long firstIndex) {
    byIndex.put(id.index(), new Skip(group, id, true));
    store(firstIndex, isStored -> {});
  }

  private void store(long firstIndex, Consumer<Boolean> onStored) {
    List<Skip> skips = List.copyOf(byIndex.tailMap(firstIndex).values());
    context.fetches.add(Task.of(() -> onStored.accept(write(skips))));
  }

  private boolean write(List<Skip> skips) {
    try {
      context.directory.setSkips(group, skips);
      return true;
    } catch (IOException e) {
      LOG.warn("group {}: cannot store which entries are skipped: {}", group, e.toString());
      return false;
    }
  }
}
