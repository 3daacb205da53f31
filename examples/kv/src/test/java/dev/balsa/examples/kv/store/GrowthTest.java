// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Counts the steps of lookups whose cost must not follow the size of the store. */
class GrowthTest {
  private final Store store = new Store();
  private int steps;

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }

  private void putLeasedKeysAndDeleteTheFirst(int keys, int deleted) {
    store.write(
        writer -> {
          writer.grant(Lease.granted(5, 60, 1));
          for (int i = 0; i < keys; i++) {
            writer.put(key(i), key(i), 5);
          }
          writer.commit();
          writer.delete(new KeyRange(key(0), key(deleted)));
          writer.commit();
        });
  }

  @Test
  void everyPastVersionIsFoundInLogarithmicSteps() {
    History history = null;
    for (int revision = 1; revision <= 50_000; revision++) {
      history = new Counted(History.of(KeyVersion.tombstone(key(0), revision, 0), history));
    }
    for (int revision = 1; revision <= 50_000; revision += 7) {
      steps = 0;
      assertThat(history.at(revision).modRevision()).isEqualTo(revision);
      assertThat(steps).as("versions read").isLessThan(100);
    }
  }

  @Test
  void aLeaseIsCheckedOnceForEachPermittedRange() {
    putLeasedKeysAndDeleteTheFirst(5_000, 0);
    KeyRanges permitted = new KeyRanges();
    permitted.add(new KeyRange(key(0), key(3_000)));
    permitted.add(new KeyRange(key(3_001), null));
    assertThat(permitted.coversAll(this::leasedKeyFrom)).isFalse();
    assertThat(steps).isEqualTo(2);

    // The three adjoining ranges become one.
    permitted.add(new KeyRange(key(3_000), key(3_001)));
    steps = 0;
    assertThat(permitted.coversAll(this::leasedKeyFrom)).isTrue();
    assertThat(steps).isOne();
  }

  private byte[] leasedKeyFrom(byte[] from) {
    steps++;
    return store.leases().ceilingKey(5, from);
  }

  @Test
  void theTailOfARangeHasOnlyItsLastLiveKeys() {
    putLeasedKeysAndDeleteTheFirst(5_000, 2_000);
    State state = store.state();
    for (int end = 2_001; end <= 5_000; end++) {
      List<KeyVersion> found = new ArrayList<>();
      state.scan(state.tail(new KeyRange(key(7), key(end)), 2), state.revision(), found::add);
      assertThat(found).hasSize(Math.min(2, end - 2_000));
      assertThat(found.get(found.size() - 1).key()).isEqualTo(key(end - 1));
    }
  }

  @Test
  void aScanOfCurrentKeysSkipsSubtreesOfDeletedOnes() {
    List<History> histories = new ArrayList<>();
    for (int i = 0; i < 5_000; i++) {
      histories.add(new Counted(KeyVersion.tombstone(key(i), 2, i)));
    }
    State state = new State(KeyTree.ofSorted(histories.iterator()), 2, 0, RevisionLog.EMPTY, 0);
    steps = 0;
    state.scan(new KeyRange(key(0), null), 2, version -> true);
    assertThat(steps).isZero();
  }

  @Test
  void aStepOfTrimmingCopiesFewLongHistories() {
    store.write(
        writer -> {
          for (int i = 0; i < 20 * 640; i++) {
            writer.put(key(i % 20), key(0), 0);
            writer.commit();
          }
          writer.compact(State.FIRST_REVISION + 2 * 20);
        });
    long before = store.state().footprint();
    long oneVersion = store.state().get(key(0), store.state().revision()).footprint();
    assertThat(store.trim(40)).isTrue();
    assertThat((before - store.state().footprint()) / oneVersion).as("keys trimmed").isEqualTo(4);
    assertThat(store.trim(Integer.MAX_VALUE)).isFalse();
    assertThat(store.state().footprint()).isEqualTo(before - 20 * oneVersion);
  }

  /** A cell that counts how often its version is read. */
  private final class Counted extends History {
    private final History cell;

    Counted(History cell) {
      this.cell = cell;
    }

    @Override
    KeyVersion newest() {
      steps++;
      return cell.newest();
    }

    @Override
    History older() {
      return cell.older();
    }

    @Override
    History shortcut() {
      return cell.shortcut();
    }

    @Override
    int span() {
      return cell.span();
    }
  }
}
