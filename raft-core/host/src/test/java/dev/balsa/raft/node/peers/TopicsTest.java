// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.control.MemberQueries;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopicsTest {
  /** The host takes the messages of its own topics before a group sees them. */
  @Test
  void noTwoFeaturesShareATopic() throws IllegalAccessException {
    List<Integer> topics = new ArrayList<>();
    for (Field field : PeerGate.class.getDeclaredFields()) {
      if (field.getName().endsWith("_TOPIC")) {
        topics.add(field.getInt(null));
      }
    }
    for (Field field : MemberQueries.class.getFields()) {
      if (field.getType() == int.class && !field.getName().equals("FEATURE_LEVEL")) {
        topics.add(field.getInt(null));
      }
    }

    assertThat(topics)
        .contains(PeerGate.LOG_TAIL_TOPIC, PeerGate.FOUNDINGS_TOPIC, MemberQueries.REACH)
        .doesNotHaveDuplicates();
  }
}
