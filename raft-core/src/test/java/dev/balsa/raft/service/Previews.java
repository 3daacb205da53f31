// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.util.Map;
import java.util.TreeMap;

/** Stores the first two chars of each post under the post, which can cut an emoji in half. */
class Previews extends TypedStateMachine<String, Long, Previews.State> implements Total {
  static final String EMOJI = "\uD83D\uDE00";
  static final String CUT_BY_APPLY = "a" + EMOJI;
  static final String HALF = CUT_BY_APPLY.substring(0, 2);
  static final Codec<State> STATES = Codec.of(State.class);

  /** Stores a negative result as a text with half an emoji. */
  private static final Codec<Long> RESULTS =
      Codec.of(
          (value, out) -> Codec.STRING.write(value < 0 ? HALF : value.toString(), out),
          in -> Long.valueOf(Codec.STRING.read(in)));

  record Preview(String text) {}

  record State(Map<String, Preview> previews) {}

  final Map<String, Preview> previews = new TreeMap<>();

  Previews() {
    super(Codec.STRING, RESULTS, STATES);
    requireEqualState();
  }

  @Override
  public long total() {
    return previews.size();
  }

  @Override
  protected Long apply(String post, long index) {
    switch (post) {
      case "clear" -> previews.clear();
      case "store null" -> previews.put(post, new Preview(null));
      case "reject" -> throw RejectedException.of(HALF, HALF);
      case "return half" -> {
        return -1L;
      }
      default -> previews.put(post, new Preview(post.substring(0, 2)));
    }
    return total();
  }

  @Override
  protected State state() {
    return new State(new TreeMap<>(previews));
  }

  @Override
  protected void restoreState(State state) {
    previews.clear();
    previews.putAll(state.previews());
  }
}
