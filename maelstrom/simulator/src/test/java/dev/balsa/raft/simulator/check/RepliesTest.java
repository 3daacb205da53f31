// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.NodeOptions;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepliesTest extends PlayedCore {
  private static final Message APPEND = new AppendEntries(FROM_TWO, 1, EntryId.ZERO, List.of(), 0);

  private void answer(long term) {
    say(new AppendEntriesResponse(TO_TWO, term, true, 0, EntryId.ZERO));
  }

  @Test
  void aQuestionThatIsPassedOver() {
    hear(APPEND);
    answer(1);
    hear(APPEND);
    drop();
    hear(new Heartbeat(FROM_TWO, 1, EntryId.ZERO, 0, false));
    hear(APPEND);
    breaks(Property.PROGRESS, () -> hear(APPEND));
  }

  @Test
  void anAnswerThatHidesTheNewerTerm() {
    stand(1, 1);
    stand(2, 2);
    hear(APPEND);
    answer(2);
    hear(APPEND);
    breaks(Property.PROGRESS, () -> answer(1));
  }

  @Test
  void aClientThatWaitsTooLong() {
    NodeOptions options = NodeOptions.DEFAULTS;
    long longest = options.requestTimeout().dividedBy(options.tick()) + 4L * ELECTION_TICKS;
    checkers.replies().onEnded(member, longest);
    breaks(Property.OUTCOMES, () -> checkers.replies().onEnded(member, longest + 1));
  }
}
