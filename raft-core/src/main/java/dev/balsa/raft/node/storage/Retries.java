// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.util.ExponentialBackoff;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What one group could not read because a file could not be opened. That says nothing of what is in
 * the file, and as a rule it passes: the process has run out of file handles. So it is tried again,
 * after one tick, and after each further failure twice as long, up to an election timeout.
 *
 * <p><b>Threads.</b> The loop's alone, but for {@link #mayPass}.
 */
public final class Retries implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** What has failed so often lasts. */
  private static final int MAX_TRIES = 10;

  private final HostContext context;
  private final GroupHandle group;
  private final TreeMap<Long, List<Runnable>> byTick = new TreeMap<>();

  public Retries(HostContext context, GroupHandle group) {
    this.context = context;
    this.group = group;
  }

  /** Whether to try again may help after so many failures, the last one for this reason. */
  static boolean mayPass(Throwable cause, int failures) {
    return cause instanceof FileSystemException && failures < MAX_TRIES;
  }

  /** Does {@code again} after a pause. */
  void add(Throwable cause, int failures, Runnable again) {
    LOG.warn("group {}: tries once more to open a file: {}", group.id(), cause.toString());
    after(ExponentialBackoff.delay(1, context.options.electionTicks(), failures - 1L), again);
  }

  /** Does {@code again} after so many ticks. */
  void after(long pause, Runnable again) {
    group.touch();
    byTick.computeIfAbsent(group.ticks() + pause, tick -> new ArrayList<>()).add(again);
  }

  /** The tick at which the next one is due. */
  @Override
  public long dueTick() {
    return byTick.isEmpty() ? Long.MAX_VALUE : byTick.firstKey();
  }

  @Override
  public void onTick(long now) {
    while (dueTick() <= now) {
      byTick.pollFirstEntry().getValue().forEach(Runnable::run);
    }
  }
}
