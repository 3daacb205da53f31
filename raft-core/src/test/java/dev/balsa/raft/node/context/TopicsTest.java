// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopicsTest {
  /** The host takes the messages of its own topics before a group sees them. */
  @Test
  void noTwoFeaturesShareATopic() throws IllegalAccessException {
    List<Integer> topics = new ArrayList<>();
    for (Field field : Topics.class.getFields()) {
      topics.add(field.getInt(null));
    }

    assertThat(topics)
        .contains(Topics.LOG_TAIL, Topics.FOUNDINGS, Topics.REACH)
        .doesNotHaveDuplicates();
  }
}
