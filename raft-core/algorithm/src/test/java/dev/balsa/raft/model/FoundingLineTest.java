// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.membership.Changer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** How a founding is stored in members' contexts, and what commit c2f0d16d makes of that. */
class FoundingLineTest {
  private static final Founding FOUNDING = new Founding(0xfedcba9876543210L, 0x12);
  private static final String PREFIX = "\n\037client-address=balsa-founding:";
  private static final String LINE = PREFIX + "fedcba9876543210" + "0000000000000012";
  private static final String OTHER_LINE = PREFIX + "0000000000000007" + "0000000000000001";
  private static final String LONGEST = "x".repeat(MembershipCodec.MAX_CONTEXT_BYTES);
  private static final String ROOMY = LONGEST.substring(LINE.length());

  private static Membership of(Founding founding, String... contexts) {
    List<Member> members = new ArrayList<>();
    for (String context : contexts) {
      members.add(Member.of(members.size() + 1, context));
    }
    return Membership.bootstrap(members).at(new EntryId(1, 20)).withFounding(founding);
  }

  private static Membership roundTrip(Membership membership) {
    return MembershipCodec.decode(membership.id(), MembershipCodec.encode(membership));
  }

  /** The contexts in the encoded bytes, as a reader of version 1 finds them. */
  private static List<String> stored(Membership membership) {
    ByteBuffer in = ByteBuffer.wrap(MembershipCodec.encode(membership));
    assertThat(in.get()).isEqualTo((byte) 1);
    in.position(10);
    List<String> contexts = new ArrayList<>();
    while (in.hasRemaining()) {
      byte[] context = new byte[in.position(in.position() + 21).getInt()];
      in.get(context);
      contexts.add(new String(context, StandardCharsets.UTF_8));
    }
    return contexts;
  }

  @Test
  void aFoundingHasBothNumbersOrNeither() {
    for (long[] wrong : new long[][] {{0, 1}, {1, 0}, {1, -1}}) {
      assertThatThrownBy(() -> new Founding(wrong[0], wrong[1]))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("id=" + wrong[0] + ", index=" + wrong[1]);
    }
    assertThat(FOUNDING).hasToString("fedcba9876543210");
    assertThat(Founding.NONE).hasToString("none");
    assertThat(FOUNDING.isCommittedAt(0x11)).isFalse();
    assertThat(FOUNDING.isCommittedAt(0x12)).isTrue();
    assertThat(Founding.NONE.isCommittedAt(5)).isFalse();
  }

  @Test
  void withoutAFoundingContextsAreStoredUnchanged() {
    assertThat(stored(of(Founding.NONE, "a:1\nnote", "", LONGEST)))
        .containsExactly("a:1\nnote", "", LONGEST);
  }

  @Test
  void everyContextWithSpaceCarriesTheLine() {
    Membership membership = of(FOUNDING, "a:1\nnote", ROOMY, ROOMY.substring(1) + "é");
    assertThat(stored(membership))
        .containsExactly("a:1\nnote" + LINE, ROOMY + LINE, ROOMY.substring(1) + "é");
    assertThat(roundTrip(membership)).isEqualTo(membership);
  }

  @Test
  void aFullContextWithAClientAddressLeavesTheLineToOthers() {
    String full = Member.of(1, ROOMY).withClientAddress("http://a").context();
    assertThat(stored(of(FOUNDING, full, "b:1"))).containsExactly(full, "b:1" + LINE);
  }

  @Test
  void textThatImitatesTheLineSurvivesAndSetsNoFounding() {
    String[] parts = {"\n", "x", "é", "0", PREFIX, LINE, OTHER_LINE, Member.CLIENT_ADDRESS};
    Random random = new Random(1);
    for (int round = 0; round < 2_000; round++) {
      String[] contexts = {"", ""};
      for (int i = random.nextInt(8); i > 0; i--) {
        contexts[random.nextInt(2)] += parts[random.nextInt(parts.length)];
      }
      Membership membership = of(round % 2 == 0 ? FOUNDING : Founding.NONE, contexts);
      assertThat(roundTrip(membership)).isEqualTo(membership);
    }
  }

  @Test
  void whatAnEarlierVersionAppendsAfterTheLineIsKept() {
    String more = "\nmore" + PREFIX + "short";
    assertThat(Founding.Line.read(of(Founding.NONE, "a:1" + LINE + more, "b:1")))
        .isEqualTo(of(FOUNDING, "a:1" + more, "b:1"));
  }

  @Test
  void aLineWithOneNumberMissingIsReadAsNoFounding() {
    String zero = "0".repeat(16);
    String one = "0".repeat(15) + "1";
    for (String numbers : List.of(zero + one, one + zero)) {
      assertThat(Founding.Line.read(of(Founding.NONE, "a:1" + PREFIX + numbers)))
          .isEqualTo(of(Founding.NONE, "a:1"));
    }
  }

  @Test
  void changesKeepTheFounding() {
    Membership joint =
        Changer.change(of(FOUNDING, "a", "b", "c"), MembershipChange.none().remove(1).remove(2))
            .membership();
    assertThat(joint.founding()).isEqualTo(FOUNDING);
    assertThat(Changer.leave(joint).membership().founding()).isEqualTo(FOUNDING);
  }

  @Test
  void aChangeThatLeavesNoSpaceForTheFoundingIsRefused() {
    MembershipChange none = MembershipChange.none();
    assertRefused(of(FOUNDING, "a", LONGEST), none.remove(1));
    assertRefused(of(FOUNDING, "a", "b", LONGEST), none.remove(1).remove(2));
    assertRefused(of(FOUNDING, "a"), none.addLearner(Member.of(2, ROOMY + OTHER_LINE)));
    assertThat(Changer.change(of(Founding.NONE, "a", LONGEST), none.remove(1)).isRefused())
        .isFalse();
  }

  private static void assertRefused(Membership current, MembershipChange change) {
    Changer.Result result = Changer.change(current, change);
    assertThat(result.reason()).isEqualTo(Refusal.Reason.INVALID_CHANGE);
    assertThat(result.problem()).contains("no space for the founding id");
  }

  @Test
  void aPendingLevelIsStoredBesideTheIndexAndEndsWithARaise() {
    Membership pending = of(FOUNDING, "a", "b", "c").withLevelPending(true);
    assertThat(stored(pending)).contains("a" + PREFIX + "fedcba9876543210" + "8000000000000012");
    assertThat(roundTrip(pending)).isEqualTo(pending).isNotEqualTo(of(FOUNDING, "a", "b", "c"));
    Membership joint =
        Changer.change(pending, MembershipChange.none().remove(1).remove(2)).membership();
    assertThat(Changer.leave(joint).membership().isLevelPending()).isTrue();
    assertThat(pending.withFeatureLevel(1).isLevelPending()).isFalse();
    assertThat(pending.withFounding(Founding.NONE).isLevelPending()).isFalse();
  }
}
