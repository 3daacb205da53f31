// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.control.TypedControl;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.CompactionStyle;
import org.rocksdb.HashLinkedListMemTableConfig;
import org.rocksdb.HashSkipListMemTableConfig;
import org.rocksdb.IndexType;
import org.rocksdb.Options;
import org.rocksdb.PlainTableConfig;
import org.rocksdb.RemoveEmptyValueCompactionFilter;
import org.rocksdb.RocksDB;
import org.rocksdb.VectorMemTableConfig;

/**
 * Applies one generated log to replicas with different options, batches, restarts and installs, and
 * compares them with each other and with a sorted map. Run more seeds with -Dseeds=N.
 */
class RocksReplicasTest {
  private static final int COMMANDS = 200;

  @TempDir private Path root;
  private int directories;

  private List<Consumer<Options>> tunings() {
    return List.of(
        o -> {},
        o -> o.useCappedPrefixExtractor(8).setTableFormatConfig(bloom()),
        o ->
            o.useFixedLengthPrefixExtractor(3)
                .setMemtablePrefixBloomSizeRatio(0.1)
                .setTableFormatConfig(bloom().setWholeKeyFiltering(false)),
        o ->
            o.useFixedLengthPrefixExtractor(4)
                .setTableFormatConfig(bloom().setIndexType(IndexType.kHashSearch)),
        o ->
            serial(o)
                .useFixedLengthPrefixExtractor(4)
                .setMemTableConfig(new HashSkipListMemTableConfig()),
        o ->
            serial(o)
                .useCappedPrefixExtractor(2)
                .setMemTableConfig(new HashLinkedListMemTableConfig()),
        o -> serial(o).setMemTableConfig(new VectorMemTableConfig()),
        o -> serial(o).setInplaceUpdateSupport(true).setParanoidChecks(false),
        o -> o.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR),
        o ->
            o.useCappedPrefixExtractor(2)
                .setTableFormatConfig(new PlainTableConfig())
                .setAllowMmapWrites(true),
        o ->
            o.setCompactionFilter(new RemoveEmptyValueCompactionFilter())
                .setLevel0FileNumCompactionTrigger(1),
        o -> o.setCompactionStyle(CompactionStyle.FIFO).setMaxTableFilesSizeFIFO(1),
        o ->
            o.setCompactionStyle(CompactionStyle.UNIVERSAL)
                .setTtl(1)
                .setMergeOperatorName("stringappend"),
        o -> o.setEnableBlobFiles(true).setMinBlobSize(0).optimizeForPointLookup(1),
        o -> o.setManualWalFlush(true).setWalTtlSeconds(3600).setRecycleLogFileNum(2),
        o ->
            o.setWalDir(root.resolve("wal").toString())
                .setErrorIfExists(true)
                .setUnorderedWrite(true));
  }

  private static BlockBasedTableConfig bloom() {
    return new BlockBasedTableConfig().setFilterPolicy(new BloomFilter(10));
  }

  private static Options serial(Options options) {
    return options.setAllowConcurrentMemtableWrite(false);
  }

  @Test
  @Tag("slow")
  void replicasAreEqualUnderAnyAcceptedOption() throws IOException {
    for (int seed = 0; seed < Integer.getInteger("seeds", 1); seed++) {
      Random random = new Random(seed);
      Model model = new Model(random);
      ScriptMachine previous = null;
      for (Consumer<Options> tuning : tunings()) {
        ScriptMachine replica =
            replay(model, tuning, random, "seed " + seed + " directory " + directories);
        if (previous != null) {
          assertThat(replica.describeState()).isEqualTo(previous.describeState());
          assertThat(ScriptMachine.bytesOf(replica.canonicalState()))
              .isEqualTo(ScriptMachine.bytesOf(previous.canonicalState()));
          previous.close();
        }
        previous = replica;
      }
      previous.close();
    }
  }

  private ScriptMachine replay(Model model, Consumer<Options> tuning, Random random, String name)
      throws IOException {
    Path directory = newDirectory();
    ScriptMachine replica = new ScriptMachine(tuning).openIn(directory, false);
    int maxBatch = 1 << random.nextInt(6);
    for (int part = 1; part <= 4; part++) {
      int end = model.log.size() * part / 4;
      while (replica.index < end) {
        int from = (int) replica.index;
        int to = Math.min(end, from + 1 + random.nextInt(maxBatch));
        replica.transactions().commitAbove(random.nextInt(8) * 2000L);
        List<Applied<String>> results = replica.applyAll(model.log.subList(from, to));
        for (int at = Math.max(1, from); at < to; at++) {
          assertThat(outcome(results.get(at - from)))
              .as("%s entry %s", name, at)
              .isEqualTo(model.outcomes.get(at));
        }
      }
      if (part == 2) {
        installAhead(replica, model, random);
      } else {
        assertThat(replica.flush()).isCompletedWithValue(replica.index);
        replica.close();
        replica = new ScriptMachine(tuning).openIn(directory, false);
        assertThat(replica.index).as(name).isEqualTo(end);
      }
    }
    Path checkpoint = newDirectory();
    replica.checkpoint(checkpoint);
    replica.verifyCheckpoint(checkpoint);
    return replica;
  }

  /** Installs the checkpoint of a replica that is further on, and has options of its own. */
  private void installAhead(ScriptMachine replica, Model model, Random random) throws IOException {
    Consumer<Options> tuning = tunings().get(random.nextInt(tunings().size()));
    try (ScriptMachine source = new ScriptMachine(tuning).openIn(newDirectory(), false)) {
      source.applyAll(model.log.subList(0, (int) replica.index + random.nextInt(COMMANDS / 8)));
      Path checkpoint = newDirectory();
      source.checkpoint(checkpoint);
      replica.verifyCheckpoint(checkpoint);
      replica.install(checkpoint, source.index);
      replica.index = source.index;
    }
  }

  private Path newDirectory() {
    return root.resolve("d" + directories++);
  }

  private static String outcome(Applied<String> result) {
    try {
      return result.value();
    } catch (RejectedException e) {
      return "rejected " + e.code();
    }
  }

  /** Generates the log, and what each entry must return. */
  private static final class Model {
    final List<byte[]> log = new ArrayList<>(List.of(ScriptMachine.SETTINGS));
    final List<String> outcomes = new ArrayList<>(List.of(""));
    private final Random random;
    private TreeMap<String, String> state = new TreeMap<>();

    Model(Random random) {
      this.random = random;
      while (log.size() < COMMANDS) {
        if (log.size() > 1 && random.nextInt(5) == 0) {
          int retried = 1 + random.nextInt(log.size() - 1);
          log.add(log.get(retried));
          outcomes.add(outcomes.get(retried));
        } else {
          addCommand();
        }
      }
    }

    private void addCommand() {
      TreeMap<String, String> next = new TreeMap<>(state);
      List<String> steps = new ArrayList<>();
      List<String> read = new ArrayList<>();
      for (int left = 1 + random.nextInt(5); left > 0; left--) {
        steps.add(step(next, read));
      }
      if (random.nextInt(4) == 0) {
        steps.add("reject");
        outcomes.add("rejected no");
      } else {
        state = next;
        outcomes.add(read.toString());
      }
      log.add(ScriptMachine.keyed("key " + log.size(), String.join(";", steps)));
    }

    private String step(SortedMap<String, String> data, List<String> read) {
      // Empty, shorter and longer than the prefixes, and like the library's own keys.
      String key =
          "sssssssssss".substring(0, random.nextInt(3) * 4)
              + Integer.toString(random.nextInt(9), 3).substring(random.nextInt(2));
      return switch (random.nextInt(6)) {
        case 0 -> {
          data.remove(key);
          yield "delete," + key;
        }
        case 1 -> {
          read.add(data.getOrDefault(key, "none"));
          yield "get," + key;
        }
        case 2 -> {
          data.entrySet().stream()
              .filter(entry -> entry.getKey().startsWith(key))
              .limit(ScriptMachine.SCAN_LIMIT)
              .forEach(entry -> read.add(entry.toString()));
          yield "scan," + key;
        }
        default -> {
          String value = random.nextInt(4) == 0 ? "" : "v" + random.nextInt(1000);
          data.put(key, value);
          yield "put," + key + "," + value;
        }
      };
    }
  }

  @Test
  void anInstallationChecksTheOwnerOfItsCheckpoint() throws Exception {
    ScriptMachine machine = new ScriptMachine(options -> {}).openIn(newDirectory(), false);
    Path checkpoint = root.resolve("checkpoint");
    machine.checkpoint(checkpoint).write();
    try (RocksDB copy = RocksDB.open(checkpoint.toString())) {
      copy.put(new byte[] {'o'}, "cluster 9 group 9".getBytes(UTF_8));
      assertThatThrownBy(() -> machine.install(checkpoint, 5))
          .hasMessageContaining("cluster 9 group 9");
    } finally {
      machine.close();
    }
  }

  @Test
  void aGuardStopsTheScansOfQueriesButNotOfCommands() throws IOException {
    ScriptMachine machine = new ScriptMachine(options -> {}).openIn(newDirectory(), false);
    var limits = new QueryGuard.Limits(() -> 0, "", Duration.ZERO, 2);
    QueryGuard guard = new QueryGuard(limits, String.class, () -> false);
    try {
      byte[] command = ScriptMachine.keyed("k", "put,a,1;put,b,2;put,c,3;scan,");
      assertThat(guard.run(() -> machine.applyAll(List.of(command))).get(0).value())
          .isEqualTo("[a=1, b=2, c=3]");
      assertThatThrownBy(
              () ->
                  TypedControl.find(machine)
                      .orElseThrow()
                      .runReads(0, () -> guard.run(() -> machine.scan(new byte[0], 3))))
          .hasMessageContaining("maxQueryRows=2");
      assertThat(machine.failures).isEmpty();
    } finally {
      machine.close();
    }
  }
}
