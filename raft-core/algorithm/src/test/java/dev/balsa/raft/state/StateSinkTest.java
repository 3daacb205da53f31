// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every value that a state is made of is told whole: whatever differs in it, differs when told. */
class StateSinkTest {
  private static final MemberId ONE = new MemberId(1, 11);
  private static final MemberId TWO = new MemberId(2, 22);

  private static final class Numbers extends StateSink {
    private final List<Long> all = new ArrayList<>();

    Numbers(boolean timed) {
      super(timed);
    }

    @Override
    public void put(long value) {
      all.add(value);
    }
  }

  private static <T> List<Long> told(BiConsumer<StateSink, T> how, T value) {
    Numbers numbers = new Numbers(true);
    how.accept(numbers, value);
    return numbers.all;
  }

  /** A value of this type; {@code other} tells two of them apart. */
  private static Object sample(Type type, boolean other) {
    if (type == long.class || type == Long.class) {
      return other ? 4L : 3L;
    } else if (type == int.class) {
      return other ? 4 : 3;
    } else if (type == boolean.class) {
      return other;
    } else if (type == String.class) {
      return other ? "b" : "a";
    } else if (type == byte[].class) {
      return other ? new byte[] {1, 2} : new byte[] {1, 3};
    } else if (type == IdSet.class) {
      return other ? IdSet.of(1, 3) : IdSet.of(1, 2);
    } else if (type == Membership.class) {
      return membership(other ? 2 : 1, List.of(member(1, ONE)), false, 1);
    } else if (type == MembershipChange.class) {
      return MembershipChange.none().remove(other ? 2 : 1);
    } else if (type == Refusal.class) {
      return other ? new Refusal(Refusal.Reason.NOT_LEADER, 2) : null;
    } else if (type instanceof ParameterizedType list) {
      Object element = sample(list.getActualTypeArguments()[0], false);
      return other ? List.of(element, element) : List.of(element);
    } else if (((Class<?>) type).isEnum()) {
      return ((Class<?>) type).getEnumConstants()[other ? 1 : 0];
    }
    return make((Class<?>) type, other ? 0 : -1);
  }

  /** A record of samples, the component at {@code differing} another one than the rest say. */
  private static <T> T make(Class<T> type, int differing) {
    RecordComponent[] components = type.getRecordComponents();
    Class<?>[] types = Stream.of(components).map(RecordComponent::getType).toArray(Class[]::new);
    Object[] values = new Object[components.length];
    for (int i = 0; i < values.length; i++) {
      values[i] = sample(components[i].getGenericType(), i == differing);
    }
    try {
      Constructor<T> constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return constructor.newInstance(values);
    } catch (InvocationTargetException e) {
      throw new IllegalArgumentException(type + " of " + Arrays.toString(values), e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new AssertionError(e);
    }
  }

  private static <T> void everyComponentIsTold(Class<T> type, BiConsumer<StateSink, T> how) {
    List<Long> base = told(how, make(type, -1));
    assertThat(told(how, make(type, -1))).isEqualTo(base);
    RecordComponent[] components = type.getRecordComponents();
    for (int i = 0; i < components.length; i++) {
      assertThat(told(how, make(type, i))).as(type + ": " + components[i]).isNotEqualTo(base);
    }
  }

  static List<Class<?>> messages() {
    return List.of(Message.class.getPermittedSubclasses());
  }

  @ParameterizedTest
  @MethodSource("messages")
  void aMessageIsTold(Class<? extends Message> type) {
    everyComponentIsTold(type, StateSink::put);
  }

  @Test
  void valuesAreTold() {
    everyComponentIsTold(EntryId.class, StateSink::put);
    everyComponentIsTold(RequestId.class, StateSink::put);
    everyComponentIsTold(MemberId.class, StateSink::put);
    everyComponentIsTold(Route.class, StateSink::put);
    everyComponentIsTold(Founding.class, StateSink::put);
    everyComponentIsTold(HardState.class, StateSink::put);
    everyComponentIsTold(Entry.class, StateSink::put);
    everyComponentIsTold(SnapshotMetadata.class, StateSink::put);
    everyComponentIsTold(Refusal.class, StateSink::put);
  }

  private static Member member(int priority, MemberId id) {
    return new Member(id, false, priority, false, "x");
  }

  private static Membership membership(
      long index, List<Member> members, boolean autoLeave, int featureLevel) {
    IdSet voters = IdSet.of(members.stream().mapToLong(Member::id).toArray());
    return new Membership(
        new EntryId(1, index),
        members,
        voters,
        IdSet.EMPTY,
        IdSet.EMPTY,
        IdSet.EMPTY,
        autoLeave,
        featureLevel);
  }

  private static void differ(Membership one, Membership other) {
    BiConsumer<StateSink, Membership> how = StateSink::put;
    assertThat(told(how, one)).as(one + " and " + other).isNotEqualTo(told(how, other));
  }

  @Test
  void aMembershipIsTold() {
    Membership base = membership(3, List.of(member(1, ONE), member(1, TWO)), false, 1);
    differ(base, membership(4, base.members(), false, 1));
    differ(base, membership(3, base.members(), false, 2));
    differ(base, base.withFounding(new Founding(7, 1)));
    Membership founded = base.withFeatureLevel(0).withFounding(new Founding(7, 1));
    differ(founded, founded.withLevelPending(true));
    differ(base, membership(3, List.of(member(1, ONE)), false, 1));
    for (Member other :
        List.of(
            member(2, TWO),
            member(1, new MemberId(2, 23)),
            new Member(TWO, true, 1, false, "x"),
            new Member(TWO, false, 1, true, "x"),
            new Member(TWO, false, 1, false, "y"))) {
      differ(base, membership(3, List.of(member(1, ONE), other), false, 1));
    }
    IdSet both = IdSet.of(1, 2);
    IdSet first = IdSet.of(1);
    IdSet second = IdSet.of(2);
    EntryId id = base.id();
    List<Member> all = base.members();
    Membership learning =
        new Membership(id, all, first, IdSet.EMPTY, second, IdSet.EMPTY, false, 1);
    Membership joint = new Membership(id, all, both, first, IdSet.EMPTY, IdSet.EMPTY, false, 1);
    Membership leaving = new Membership(id, all, both, first, IdSet.EMPTY, IdSet.EMPTY, true, 1);
    Membership learningNext = new Membership(id, all, first, both, IdSet.EMPTY, second, false, 1);
    Membership dropping = new Membership(id, all, first, both, IdSet.EMPTY, IdSet.EMPTY, false, 1);
    differ(base, learning);
    differ(base, joint);
    differ(joint, leaving);
    differ(learningNext, dropping);
  }

  @Test
  void whatMayBeAbsentSaysWhetherItIsThere() {
    BiConsumer<StateSink, ProposeResult> how = StateSink::put;
    ProposeResult accepted = new ProposeResult(new EntryId(1, 2), null);
    Refusal refusal = new Refusal(Refusal.Reason.NOT_LEADER, 0);
    ProposeResult refused = new ProposeResult(null, refusal);
    assertThat(told(how, accepted)).containsExactly(1L, 1L, 2L, 0L);
    assertThat(told(how, refused)).startsWith(0L, 1L, (long) refusal.reason().ordinal());
  }

  @Test
  void bytesAreToldWhole() {
    BiConsumer<StateSink, byte[]> how = StateSink::put;
    assertThat(told(how, new byte[0])).containsExactly(0L);
    assertThat(told(how, new byte[] {1, -1})).containsExactly(2L, 0x1ffL);
    assertThat(told(how, new byte[] {0, 0, 0, 0, 0, 0, 0, 1, 2})).containsExactly(9L, 1L, 2L);
  }

  @Test
  void timeIsToldAsADifferenceAndOnlyIfAskedFor() {
    Numbers timed = new Numbers(true);
    timed.putAge(10, 7, 5);
    timed.putAge(10, 2, 5);
    timed.putDelay(10, 12);
    timed.putDelay(10, 9);
    assertThat(timed.isTimed()).isTrue();
    assertThat(timed.all).containsExactly(3L, 5L, 2L, 0L);
    Numbers untimed = new Numbers(false);
    untimed.putAge(10, 7, 5);
    untimed.putDelay(10, 12);
    assertThat(untimed.isTimed()).isFalse();
    assertThat(untimed.all).isEmpty();
  }

  @Test
  void truthsAndNamesAreNumbers() {
    Numbers numbers = new Numbers(false);
    numbers.put(true);
    numbers.put(false);
    numbers.put(EntryType.values()[1]);
    assertThat(numbers.putPresence("x")).isTrue();
    assertThat(numbers.putPresence(null)).isFalse();
    assertThat(numbers.all).containsExactly(1L, 0L, 1L, 1L, 0L);
  }
}
