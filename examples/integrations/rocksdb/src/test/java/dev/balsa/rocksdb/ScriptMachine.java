// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.machine.Transactions;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;

/**
 * Runs commands such as {@code put,a,1;scan,a;reject}, and returns what they read. A test applies
 * entries to it as a host would.
 */
class ScriptMachine extends RocksMachine<String, String> {
  static final int SCAN_LIMIT = 3;

  /** Records the group's settings, after which a command can be rejected. */
  static final byte[] SETTINGS = {1, 12, 0, 0, 0, 0, 0};

  record Context(Path directory, boolean isStrict, List<IOException> failures)
      implements MachineContext {
    @Override
    public long clusterId() {
      return 1;
    }

    @Override
    public long group() {
      return 1;
    }

    @Override
    public MemberId member() {
      return new MemberId(1, 1);
    }

    @Override
    public void reportFailure(IOException failure) {
      failures.add(failure);
    }
  }

  final List<IOException> failures = new ArrayList<>();
  private final Consumer<Options> tuning;
  long index;

  ScriptMachine(Consumer<Options> tuning) {
    super(Codec.STRING, Codec.STRING);
    this.tuning = tuning;
  }

  ScriptMachine openIn(Path directory, boolean isStrict) throws IOException {
    index = open(new Context(Files.createDirectories(directory), isStrict, failures));
    return this;
  }

  @Override
  protected void configure(Options options) {
    super.configure(options);
    tuning.accept(options.setMaxFileOpeningThreads(1));
  }

  @Override
  protected String apply(String script, long index) throws RocksDBException {
    return run(script);
  }

  String run(String script) throws RocksDBException {
    List<String> read = new ArrayList<>();
    for (String step : script.split(";", -1)) {
      String[] words = step.split(",", -1);
      byte[] key = words.length > 1 ? words[1].getBytes(UTF_8) : null;
      switch (words[0]) {
        case "put" -> put(key, words[2].getBytes(UTF_8));
        case "delete" -> delete(key);
        case "get" -> read.add(get(key) == null ? "none" : new String(get(key), UTF_8));
        case "scan" ->
            scan(key, SCAN_LIMIT)
                .forEach(
                    e ->
                        read.add(
                            new String(e.getKey(), UTF_8) + "=" + new String(e.getValue(), UTF_8)));
        case "try" -> {
          try {
            get(key);
          } catch (IllegalStateException e) {
            read.add("caught");
          }
        }
        default -> throw RejectedException.of("no", read.toString());
      }
    }
    return read.toString();
  }

  Transactions transactions() {
    return TypedControl.find(this).orElseThrow().transactions().orElseThrow();
  }

  /** The entry of a command with an idempotency key. */
  static byte[] keyed(String key, String script) {
    byte[] name = Codec.STRING.encode(key);
    byte[] command = Codec.STRING.encode(script);
    return ByteBuffer.allocate(2 + name.length + command.length)
        .put(new byte[] {1, 1})
        .put(name)
        .put(command)
        .array();
  }

  /** Applies the next entries as one batch. */
  List<Applied<String>> applyAll(List<byte[]> entries) {
    List<Applied<String>> results = new ArrayList<>();
    apply(
        new StateMachine.Batch<>() {
          @Override
          public int size() {
            return entries.size();
          }

          @Override
          public long index(int position) {
            return index + 1 + position;
          }

          @Override
          public byte[] command(int position) {
            return entries.get(position).clone();
          }

          @Override
          public boolean isAwaited(int position) {
            return true;
          }

          @Override
          public void result(int position, Applied<String> result) {
            results.add(result);
          }
        });
    index += entries.size();
    return results;
  }

  static byte[] bytesOf(Snapshot view) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      view.writeTo(out);
    } finally {
      view.release();
    }
    return out.toByteArray();
  }
}
