// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.contract.MoveContract;
import dev.balsa.raft.service.Codec;
import java.io.DataInputStream;
import java.nio.file.Files;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rocksdb.RocksDBException;

class RocksMoveTest extends MoveContract {
  private static class Names extends RocksMachine<String, String> implements Features {
    Names() {
      super(Codec.STRING, Codec.STRING);
    }

    @Override
    protected String apply(String command, long index) throws RocksDBException {
      byte[] name = command.substring(1).getBytes(UTF_8);
      if (command.startsWith("-")) {
        delete(name);
      } else if (get(name) != null) {
        throw duplicate();
      } else {
        put(name, name);
      }
      return scan(new byte[0], 100).stream()
          .map(entry -> new String(entry.getKey(), UTF_8))
          .collect(joining(","));
    }

    void addAll(Iterable<String> names) throws RocksDBException {
      for (String name : names) {
        put(name.getBytes(UTF_8), name.getBytes(UTF_8));
      }
    }
  }

  @Override
  protected RocksMachine<String, String> machine(Decoder decoder) {
    return new Names() {
      @Override
      protected void importState(DataInputStream state) throws Exception {
        addAll(decoder.read(state));
      }
    };
  }

  @Override
  protected RocksMachine<String, String> olderMachine(Extras extras) {
    return new Names() {
      @Override
      protected void importDatabase(DataInputStream state, Map<byte[], byte[]> rows, long index)
          throws Exception {
        addAll(NAMES.read(state));
        if (extras == Extras.SESSIONS_AND_INDEX) {
          for (Map.Entry<byte[], byte[]> row : rows.entrySet()) {
            putSessionRow(row.getKey(), row.getValue());
          }
        }
        if (extras != Extras.NOTHING) {
          commit(index);
          flush().toCompletableFuture().get();
        }
      }
    };
  }

  @Test
  void aCorruptDatabaseIsReplacedByTheSnapshotOfALeaderOnTheHeap() throws Exception {
    found();
    move(3, machine(NAMES));
    namesOn(3);
    cluster.stop(3);
    Files.writeString(cluster.data(3).resolve("CURRENT"), "no manifest");
    cluster.start(3, machine(NAMES));
    cluster.runUntil(() -> cluster.node(3).status().appliedIndex() > 0);
    namesOn(1);
    long applied = cluster.node(1).status().appliedIndex();
    cluster.runUntil(() -> cluster.node(3).status().appliedIndex() >= applied);
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");
  }
}
