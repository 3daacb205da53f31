// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Follows the advice for one group, also when a second trouble interrupts the remedy. */
class OneGroupDrillsTest {
  enum Trouble {
    HOST_STOPS(true, site -> site.stop(3)),
    HOST_DIES(true, site -> site.kill(3)),
    MAJORITY_STOPS(true, site -> site.stop(2, 3)),
    MAJORITY_DIES(true, site -> site.kill(2, 3)),
    MAJORITY_DIES_AHEAD_OF_THE_SURVIVOR(
        false,
        site -> {
          site.kill(1);
          site.write(3);
          site.kill(2, 3);
          site.start(1);
        }),
    MAJORITY_IS_UNMOUNTED(
        true,
        site -> {
          site.unmounted.put(2L, site.empty(2));
          site.unmounted.put(3L, site.empty(3));
        }),
    MAJORITY_LOSES_ITS_DISKS(
        true,
        site -> {
          site.empty(2);
          site.empty(3);
        }),
    AN_ENTRY_IS_CORRUPT_ON_BOTH_HOSTS_THAT_HAVE_IT(
        false,
        site -> {
          site.kill(3);
          site.write(3);
          corruptLastButOneEntry(site, 1, 2);
        }),
    AN_ENTRY_IS_CORRUPT_ON_ALL_HOSTS(false, site -> corruptLastButOneEntry(site, 1, 2, 3)),
    NETWORK_FAILS(true, OneGroupSite::cutAllLinks),
    DISKS_FILL_UP(
        true,
        site -> {
          site.running().forEach(member -> member.disk.fillUp());
          site.write(1);
        });

    private final boolean keepsAllWrites;

    @SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
    private final Consumer<OneGroupSite> cause;

    Trouble(boolean keepsAllWrites, Consumer<OneGroupSite> cause) {
      this.keepsAllWrites = keepsAllWrites;
      this.cause = cause;
    }

    OneGroupSite begin() {
      OneGroupSite site = new OneGroupSite(3);
      cause.accept(site);
      return site;
    }
  }

  @ParameterizedTest
  @EnumSource
  void theAdviceLeadsBackToThreeVoters(Trouble trouble) {
    OneGroupSite site = trouble.begin();
    site.follow();
    assertThat(site.taken).isNotEmpty();
    assertThat(site.problems()).isEmpty();
    assertThat(site.givenUp.isEmpty()).isEqualTo(trouble.keepsAllWrites);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aHostDiesDuringTheRemedy(Trouble trouble) {
    interrupt(trouble, OneGroupSite::kill);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aHostLosesItsVolumeDuringTheRemedy(Trouble trouble) {
    interrupt(trouble, OneGroupSite::empty);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void theOtherHostsReturnWhileOneIsDown(Trouble trouble) {
    interrupt(
        trouble,
        (site, host) -> {
          site.stop(host);
          site.start(host % 3 + 1, (host + 1) % 3 + 1);
        });
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aHostReturnsDuringTheRemedy(Trouble trouble) {
    interrupt(trouble, OneGroupSite::start);
  }

  private static void corruptLastButOneEntry(OneGroupSite site, long... on) {
    long index = site.cluster.leader().status().last().index() - 1;
    site.kill(1, 2, 3);
    site.corrupt(index, on);
    site.start(1, 2, 3);
  }

  private static void interrupt(Trouble trouble, ObjLongConsumer<OneGroupSite> second) {
    for (int steps = 0; steps <= 2; steps++) {
      for (long host = 1; host <= 2; host++) {
        OneGroupSite site = trouble.begin();
        for (int i = 0; i < steps && site.step(); i++) {
          site.write(2);
        }
        second.accept(site, host);
        site.write(3);
        assertThatCode(site::follow)
            .as("host %s, after %s steps", host, steps)
            .doesNotThrowAnyException();
      }
    }
  }
}
