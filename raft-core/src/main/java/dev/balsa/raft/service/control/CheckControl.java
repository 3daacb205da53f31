// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.control;

import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Connects the host's state check to a typed state machine, which implements it.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface CheckControl {
  /** The command at whose index the replicas take their views for the check with this id. */
  byte[] checkEntry(long id);

  /** The command that stores these findings, unless those of a later check are stored. */
  byte[] findingsEntry(Findings findings);

  /** The findings in a {@link #findingsEntry}; null for any other entry. */
  @Nullable Findings findingsIn(byte[] entry);

  /** The stored findings. */
  Findings findings();

  /** The index of the last user's command that this machine has run; 0 before the first. */
  long lastCommandIndex();

  /** What {@link #setSummary} has set since the state was last loaded. */
  Summary summary();

  /** Keeps the summary in memory, for the host's diagnosis. */
  void setSummary(Summary summary);

  /**
   * An unchanging view of a state that has no canonical form, which writes a hash of that state;
   * null if there is none. Equal states usually write equal bytes, so a difference is only a
   * warning. Call it only within {@link Observer#onCheck}.
   */
  StateMachine.@Nullable Snapshot derivedState();

  /** How {@link #derivedState} hashes; added to the view's format. 0 if there is no such state. */
  int derivedFormat();

  /**
   * The application version that a member supports whose view has this format. It is 0 unless that
   * view holds rows that must equal this member's, whichever version the two support.
   */
  int supportedVersionOf(long format);

  /** Whether this member's views hold rows, and it supports a higher version than the group's. */
  boolean isAheadOfGroup();

  /** What {@link #setRowComparison} has set since the state was last loaded. */
  RowComparison rowComparison();

  /** Keeps the comparison in memory, for the host's diagnosis. */
  void setRowComparison(RowComparison comparison);

  /**
   * The format of a member that runs the deployed jar, if a member with this format runs that jar
   * as its kept release; otherwise the same format.
   */
  long formatOfDeployedRelease(long format);

  /** False while an odd member may have differed for long, and its users have never been told. */
  boolean mayRefuseWhenOdd();

  /** How often the state has been loaded or replaced. */
  long loads();

  /**
   * The effects of the entries after this index that this machine has applied and remembers, and
   * then of the later half of those, and so on. One call at a time with those of the state machine.
   */
  List<Effects> effectsAfter(long index);

  /**
   * The effects of the same entries on this machine; null unless it remembers all of them. One call
   * at a time with those of the state machine.
   */
  @Nullable Effects effectsLike(Effects other);

  /** Makes the machine stop with this text if its replay has other effects. Before it starts. */
  void expect(Effects earlier, String refusal);

  /** Whether the replay has yet to confirm what {@link #expect} was given. */
  boolean isExpecting();

  /** Sets the observer, before the group runs. Without one, a check entry does nothing. */
  void observe(Observer observer);

  /**
   * A hash of the results and writes of the entries from {@code first} to {@code last}. A rejection
   * counts by its code alone.
   */
  record Effects(long first, long last, long hash) {}

  /**
   * What only the member that ran a check knows of it.
   *
   * @param index the log index of the last check that this member ran
   * @param lastEqualIndex that of the last one in which all replicas were equal; 0 if none
   * @param stateDiffers the members whose {@code state()} differed, if that is not binding
   * @param sessionsDiffer the members of which only the sessions differed, in an automatic check
   */
  record Summary(
      long index, long lastEqualIndex, List<Long> stateDiffers, List<Long> sessionsDiffer) {
    /** Before the first check. */
    public static final Summary NONE = new Summary(0, 0, List.of(), List.of());
  }

  /**
   * Whether the releases of an application have stored the same rows.
   *
   * @param index the log index of the check
   * @param versions if the rows differ between releases, the application version that each compared
   *     member supports, by its id; otherwise empty
   */
  record RowComparison(long index, Map<Long, Integer> versions) {
    /** Before the first comparison. */
    public static final RowComparison NONE = new RowComparison(0, Map.of());
  }

  /**
   * A replica at a check entry.
   *
   * @param format replicas are comparable only if this is equal
   * @param sessions a hash of the session table
   * @param state null if the machine offers no canonical form
   */
  record View(long format, long sessions, StateMachine.@Nullable Snapshot state) {}

  /** Implemented by the stream of a check, for a view that writes only a hash of its state. */
  interface Progress {
    /** The view has hashed further bytes. May pause, and throws if the check is cancelled. */
    void onHashed(int bytes) throws IOException;
  }

  /** The host's side. Called as the state machine is, one call at a time. */
  interface Observer {
    /** A check entry is being applied. {@code view} may be called once, within this call. */
    void onCheck(long id, long index, Callable<View> view);

    /** Ends the work on a view, and returns when it is released. */
    void releaseView();
  }
}
