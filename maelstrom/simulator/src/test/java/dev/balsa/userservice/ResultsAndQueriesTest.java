// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Returns;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Results have their declared types and share nothing mutable, and queries change nothing. */
@Tag("slow")
class ResultsAndQueriesTest {
  private static TestMachine<Shop.Command, Shop.Result, Shop> start(Supplier<Shop> machines) {
    return TestMachine.start(Shop.COMMANDS, machines).failOnWarnings();
  }

  @Test
  void correctMachineMayCountQueriesAndItsClientMayChangeACopy() {
    class Counting extends Shop {
      int lookups;

      @Override
      Result cart(long id) {
        lookups++;
        return new Cart(id, new ArrayList<>(items(id)));
      }
    }
    try (var shop = start(Counting::new)) {
      Shop.Cart cart = shop.call("key", new Shop.Open());
      cart.items().add("mine");
      assertThat(shop.call("key", new Shop.Open()).id()).isEqualTo(cart.id());
      assertThat(shop.call(new Shop.Add(cart.id(), "tea")).items()).isEqualTo(1);
      assertThat(shop.ask(Shop::answer, new Shop.Get(cart.id())).items()).containsExactly("tea");
      assertThat(shop.<Integer>read(machine -> ((Counting) machine).lookups)).isEqualTo(2);
    }
  }

  /** What a correct test prints that reads a cart with one item of this length so many times. */
  private static String notesOf(int itemLength, int reads) {
    PrintStream original = System.err;
    var printed = new ByteArrayOutputStream();
    System.setErr(new PrintStream(printed, true, UTF_8));
    try (var shop = start(Shop::new)) {
      long id = shop.call(new Shop.Open()).id();
      shop.call(new Shop.Add(id, "x".repeat(itemLength)));
      for (int i = 0; i < reads; i++) {
        shop.ask(Shop::answer, new Shop.Get(id));
      }
    } finally {
      System.setErr(original);
    }
    return printed.toString(UTF_8);
  }

  @Test
  void checkThatIsCutShortSaysSoAndFailsNothing() {
    assertThat(notesOf(1, 200)).doesNotContain("Balsa note");
    assertThat(notesOf(1, 1_000)).containsOnlyOnce("Balsa note").contains("after 1,000 results");
    assertThat(notesOf(200_000, 50)).contains("stopped after 16 MiB", "exceed 32 KiB");
  }

  @Test
  void anotherTypeThanDeclaredFails() {
    class Mistyped extends Shop {
      @Override
      Result cart(long id) {
        return new Count(0);
      }
    }
    String text = " declares the result Cart, but the machine returned Count";
    try (var shop = TestMachine.start(Shop.COMMANDS, Mistyped::new)) {
      assertThatThrownBy(() -> shop.apply(new Shop.Open())).hasMessageStartingWith("Open" + text);
      assertThatThrownBy(() -> shop.ask(Shop::answer, new Shop.Get(1)))
          .hasMessageStartingWith("Get" + text);
    }
    assertThatThrownBy(Shop.simulation(Mistyped::new)::check)
        .hasMessageContainingAll("after 1 step", "Open" + text);
    assertThat(Shop.simulation(Mistyped::new).run(1).violation()).contains("Open" + text);
    var queried =
        Shop.simulation(Shop::new)
            .query((shop, get) -> new Shop.Count(0), chance -> new Shop.Get(1));
    assertThatThrownBy(queried::check).hasMessageContaining("Get" + text);
    assertThat(queried.run(1).violation()).contains("Get" + text);
  }

  @Test
  void resultThatIsAViewOfTheState() {
    class Sharing extends Shop {
      @Override
      Result cart(long id) {
        return new Cart(id, Collections.unmodifiableList(items(id)));
      }
    }
    String warning = "the result of Open shares mutable state";
    try (var shop = start(Sharing::new)) {
      long id = shop.call(new Shop.Open()).id();
      shop.ask(Shop::answer, new Shop.Get(id));
      assertThatThrownBy(() -> shop.call(new Shop.Add(id, "tea")))
          .hasMessageContainingAll(warning, "the result of Get");
    }
    assertThatThrownBy(Shop.simulation(Sharing::new)::check)
        .hasMessageContainingAll("after 2 steps", warning);
  }

  @Test
  void queryThatInserts() {
    Function<Shop, Integer> query =
        shop -> shop.carts.computeIfAbsent(1L, id -> new ArrayList<>()).size();
    try (var shop = start(Shop::new)) {
      assertThatThrownBy(() -> shop.read(query))
          .hasMessageContainingAll("a read changes the state", "carts from [] to [1]");
    }
    assertThatThrownBy(Shop.simulation(Shop::new).query(query::apply)::check)
        .hasMessageContainingAll("after 1 step", "query 1 changes the state");
  }

  record Size() implements Returns<Size, Integer> {}

  private static int expireAndCount(Desk.Expiring desk) {
    desk.onTime(desk.now());
    return desk.waiting.size();
  }

  @Test
  void readIsRepeatedAtALaterTimeUnlessItMayRecordWhatItSees() {
    try (var desk = TestMachine.startWithTwin(Desk.COMMANDS, Desk.Expiring::new)) {
      desk.apply(new Desk.Join("ann"));
      var times = new ArrayList<Instant>();
      desk.read(machine -> times.add(machine.now()));
      assertThat(times).containsOnly(desk.now());

      assertThat(desk.read(ResultsAndQueriesTest::expireAndCount)).isEqualTo(1);
      assertThatThrownBy(desk.failOnWarnings()::close)
          .hasMessageContaining("waiting from [ann] to []");
    }
  }

  @Test
  void queryThatRemovesExpiredEntries() {
    var simulation =
        Simulation.of(Desk.Expiring::new, Desk.COMMANDS, Desk::anyCommand)
            .query(ResultsAndQueriesTest::expireAndCount)
            .failOnWarnings();
    assertThatThrownBy(simulation::check)
        .hasMessageContainingAll("after 1 step", "query 1 changes the state");

    try (var desk = TestMachine.startWithTwin(Desk.COMMANDS, Desk.Expiring::new)) {
      desk.apply(new Desk.Join("ann"));
      desk.ask((machine, size) -> expireAndCount(machine), new Size());
      assertThatThrownBy(desk.failOnWarnings()::close)
          .hasMessageContaining("waiting from [ann] to []");
    }
  }
}
