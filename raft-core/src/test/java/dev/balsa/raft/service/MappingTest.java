// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Deployment.Release;
import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.codec.StateHasher;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MappingTest {
  /** Compares by identity, so only its stored value can show that two are equal. */
  static final class Money {
    final long cents;

    Money(long cents) {
      this.cents = cents;
    }

    static Money parse(String text) {
      return new Money(Long.parseLong(text));
    }

    @Override
    public String toString() {
      return Long.toString(cents);
    }
  }

  static final Mapping<Money> MONEY =
      Mapping.of(Money.class, String.class, Money::toString, Money::parse);
  static final Codec<Pay> PAYMENTS = Codec.of(Pay.class, MONEY);

  record Pay(Money amount) {}

  record Prices(Set<Money> all) {}

  @Test
  void aMappedClassHasTheBytesAndShapeOfItsStoredType() throws IOException {
    record Box<T>(T value) {}
    record Mapped(Map<Money, List<Box<Money>>> all) {}
    record Stored(Map<String, List<Box<String>>> all) {}
    Codec<Mapped> codec = Codec.of(Mapped.class, MONEY);
    byte[] bytes = codec.encode(new Mapped(Map.of(new Money(1), List.of(new Box<>(new Money(2))))));
    assertThat(Codec.of(Stored.class).decode(bytes))
        .isEqualTo(new Stored(Map.of("1", List.of(new Box<>("2")))));
    assertThat(codec.encode(codec.decode(bytes))).isEqualTo(bytes);
    assertThat(DerivedCodecs.shapeOf(codec).parts())
        .isEqualTo(DerivedCodecs.shapeOf(Codec.of(Stored.class)).parts());
    assertThatThrownBy(() -> Codec.of(Mapped.class)).hasMessageContaining("Mapping.of(Money.class");
  }

  @Test
  void aMappingOverridesADerivedEncodingAndIgnoresTypeArguments() {
    record Id<T>(long number, List<T> unused) {}
    record Owner(Id<Thread> id) {}
    var ids =
        Mapping.of(Id.class, long.class, id -> id.number(), number -> new Id<>(number, List.of()));
    assertThat(Codec.of(Owner.class, ids).encode(new Owner(new Id<>(7, List.of()))))
        .asHexString()
        .isEqualTo("010000000000000007");
  }

  sealed interface Command {}

  static final class Reset implements Command {}

  sealed interface Open {}

  static non-sealed class Base implements Open {}

  @Test
  void onlyAFinalSubtypeCanBeMapped() throws IOException {
    record Empty() {}
    var reset = Mapping.of(Reset.class, Empty.class, value -> new Empty(), empty -> new Reset());
    Codec<Command> codec = Codec.of(Command.class, reset);
    assertThat(codec.decode(codec.encode(new Reset()))).isInstanceOf(Reset.class);
    var base = Mapping.of(Base.class, Empty.class, value -> new Empty(), empty -> new Base());
    assertThatThrownBy(() -> Codec.of(Open.class, base)).hasMessageContaining("make it final");
  }

  @Test
  void anAppendedComponentMustBeOptional() throws IOException {
    record Bare(@Since(2) Money fee) {}
    record Wrapped(@Since(2) Optional<Money> fee) {}
    assertThatThrownBy(() -> Codec.of(Bare.class, MONEY)).hasMessageContaining("Optional<Money>");
    Codec<Wrapped> codec = Codec.of(Wrapped.class, MONEY);
    assertThat(codec.requiredVersion(codec.decode(new byte[1]))).isEqualTo(1);
    assertThat(codec.requiredVersion(new Wrapped(Optional.of(new Money(0))))).isEqualTo(2);
  }

  enum OldCoin {
    C1
  }

  enum NewCoin {
    C1,
    C2,
    @Since(2)
    C5
  }

  private static <E extends Enum<E>> Release payingWith(Class<E> coins) {
    Mapping<Money> mapping =
        Mapping.of(
            Money.class,
            coins,
            money -> Enum.valueOf(coins, "C" + money),
            coin -> Money.parse(coin.name().substring(1)));
    return new Release(Codec.of(Pay.class, mapping), 1, false, List.of());
  }

  @Test
  void aStoredValueThatOtherMembersCannotReadIsNotProposed() {
    Deployment group = Deployment.of(payingWith(OldCoin.class));
    group.deploy(1, payingWith(NewCoin.class).version(2));
    group.leader();
    assertThat(group.failureOf(group.client(1).propose(new Pay(new Money(2)))))
        .hasMessageContaining("not all members are known to have OldCoin.C2");
    assertThat(group.failureOf(group.client(1).propose(new Pay(new Money(5)))))
        .hasMessageContaining("needs application version 2");
    group.propose(1, new Pay(new Money(1)));
    group.run(1_000);
    assertThat(group.machines.get(2L).applied).hasToString("[Pay[amount=1]]");
  }

  @Test
  void aClientWithAnotherMappingCannotHaltTheGroup() {
    Deployment group = Deployment.of(new Release(PAYMENTS, 1, false, List.of()));
    var dollars =
        Mapping.of(
            Money.class,
            String.class,
            money -> "$" + money,
            text -> Money.parse(text.substring(1)));
    var client = TypedClient.of(Codec.of(Pay.class, dollars), group.nodes.get(1L));
    assertThat(group.failureOf(client.propose(new Pay(new Money(1)))))
        .hasMessageContainingAll("cannot decode the Pay", "the mapping of Money to String");
    group.propose(1, new Pay(new Money(2)));
    assertThat(group.machines.get(1L).applied).hasToString("[Pay[amount=2]]");
  }

  private static Prices prices(long first, long second) {
    return new Prices(new LinkedHashSet<>(List.of(new Money(first), new Money(second))));
  }

  private static long hash(Prices state) throws IOException {
    return StateHasher.hash(out -> Codec.of(Prices.class, MONEY).write(state, out), bytes -> {});
  }

  @Test
  void theStateCheckHashesStoredValues() throws IOException {
    assertThat(hash(prices(1, 2))).isEqualTo(hash(prices(2, 1))).isNotEqualTo(hash(prices(1, 3)));
  }

  @Test
  void aSnapshotFailsIfTheMappingMergesTwoKeys() {
    Codec<Prices> codec = Codec.of(Prices.class, MONEY);
    assertThatThrownBy(
            () ->
                SnapshotMode.write(
                    out -> codec.write(prices(1, 1), new DataOutputStream(out)),
                    OutputStream.nullOutputStream()))
        .hasMessageContaining("two keys of the type Money");
  }

  @Test
  void badMappingsAreNamed() {
    var nulls = Mapping.of(Money.class, String.class, money -> null, text -> null);
    Codec<Money> codec = Codec.of(Money.class, nulls);
    assertThatThrownBy(() -> codec.encode(new Money(1)))
        .hasMessageContainingAll("Money", "returned null");
    assertThatThrownBy(() -> codec.decode(new byte[4]))
        .hasMessageContainingAll("Money", "returned null");
    assertThatThrownBy(() -> Codec.of(Pay.class, MONEY, nulls))
        .hasMessageContaining("two mappings");
    var cycle = Mapping.of(Money.class, Pay.class, Pay::new, Pay::amount);
    assertThatThrownBy(() -> Codec.of(Money.class, cycle)).hasMessageContaining("contains itself");
    assertThatThrownBy(() -> Mapping.of(long.class, String.class, String::valueOf, Long::valueOf))
        .hasMessageContaining("primitive");
  }
}
