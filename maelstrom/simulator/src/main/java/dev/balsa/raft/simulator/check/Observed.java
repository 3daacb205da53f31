// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Persist;
import java.util.ArrayList;
import java.util.List;

/**
 * A member as the checkers see it: what it has handed to its log engine, and what the log engine
 * has vouched for. Outlives the member's crashes, but not its data directory: with another one it
 * is another member, which owes nothing for what the first has promised.
 */
public final class Observed {
  /** The group of the service that {@code Simulation} runs. */
  public static final long GROUP = 1;

  /** Ids are below this. */
  public static final long MAX_MEMBERS = 100;

  private final long id;
  private final long directory;
  private final List<Persist> inFlight = new ArrayList<>();
  private MemberLog submitted;
  private MemberLog acknowledged;
  private int boot;
  private boolean mayAbstain;

  /** The member with its first directory. */
  public Observed(long id) {
    this(id, 0);
  }

  /**
   * The member with its {@code directory}-th replacement.
   *
   * @param id below {@link #MAX_MEMBERS}
   */
  public Observed(long id, long directory) {
    this.id = id;
    this.directory = directory;
  }

  public long id() {
    return id;
  }

  /** Tells the directories of all members apart. */
  public long key() {
    return directory * MAX_MEMBERS + id;
  }

  /** Whether the member had another directory before this one. */
  public boolean isLater() {
    return directory > 0;
  }

  /** Whether it need not answer the message that it takes now, because it has lost state. */
  boolean mayAbstain() {
    return mayAbstain;
  }

  public void setMayAbstain(boolean may) {
    mayAbstain = may;
  }

  /** How often the member has been started. */
  public int boot() {
    return boot;
  }

  /** Everything handed to the log engine, in order. Null before the first start. */
  public MemberLog submitted() {
    return submitted;
  }

  /**
   * Everything of which the log engine has said that it is durable. Null before the first start.
   */
  public MemberLog acknowledged() {
    return acknowledged;
  }

  /** Writes that have begun and not ended: a crash may keep all, some or nothing of them. */
  public List<Persist> inFlight() {
    return inFlight;
  }

  /**
   * An older snapshot is accepted in place of the acknowledged one; no entry or vote is excused.
   */
  public void forgetCompactionsAfter(MemberLog found) {
    if (acknowledged != null
        && found.snapshot().index() < acknowledged.snapshot().index()
        && found.lastIndex() >= acknowledged.snapshot().index()) {
      acknowledged.rewindSnapshot(found.snapshot());
    }
  }

  /** A write begins. */
  public void onWriting(Persist persist) {
    inFlight.add(persist);
    submitted.write(persist);
  }

  /** All writes that had begun have ended. */
  public void onWritten() {
    inFlight.forEach(acknowledged::write);
    inFlight.clear();
  }

  /** The member runs again, from this. */
  public void onStarted(MemberLog found) {
    boot++;
    inFlight.clear();
    acknowledged = found;
    submitted = found.copy();
  }

  @Override
  public String toString() {
    return "member " + id + (directory == 0 ? "" : " with directory " + (directory + 1));
  }
}
