// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/** A machine that is fed log entries directly. A command is the number of a registered lambda. */
final class Replica extends JdbcMachine<Long, String> implements Timed {
  interface Body {
    Object run(Replica replica) throws Exception;
  }

  /** Builds the entries of docs/6-internals/session-format.md, for all replicas of one group. */
  static final class Log {
    private final List<Body> bodies = new ArrayList<>();

    byte[] command(Body body) {
      return entry(0, 8).putLong(register(body)).array();
    }

    byte[] keyed(char key, Body body) {
      return entry(1, 13).putInt(1).put((byte) key).putLong(register(body)).array();
    }

    byte[] write(String sql, Object... parameters) {
      return command(replica -> replica.update(sql, parameters));
    }

    private long register(Body body) {
      bodies.add(body);
      return bodies.size() - 1L;
    }

    static byte[] time(long millis) {
      return entry(10, 16).putLong(0).putLong(millis).array();
    }

    static byte[] level(int level) {
      return entry(17, 4).putInt(level).array();
    }

    static byte[] settings(boolean isStrict, List<Long> steps) {
      ByteBuffer entry =
          ByteBuffer.allocate(7 + 8 * steps.size())
              .put(new byte[] {1, 12})
              .put((byte) (isStrict ? 1 : 0))
              .putInt(steps.size());
      steps.forEach(entry::putLong);
      return entry.array();
    }

    private static ByteBuffer entry(int kind, int bytes) {
      return ByteBuffer.allocate(2 + bytes).put((byte) 1).put((byte) kind);
    }
  }

  record Context(Path directory, boolean isStrict, List<IOException> reported)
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
      reported.add(failure);
    }
  }

  final Context context;
  long index;

  /** Runs for each time entry, if set. */
  Body onTime;

  private final SqlDatabase database;
  private final Log log;
  private final String[] steps;

  Replica(SqlDatabase database, Log log, Path directory, boolean isStrict, String... steps)
      throws IOException {
    super(database, Codec.LONG, Codec.STRING, steps);
    this.database = database;
    this.log = log;
    this.steps = steps;
    this.context = new Context(Files.createDirectories(directory), isStrict, new ArrayList<>());
  }

  Replica start() throws IOException {
    try {
      index = open(context);
      return this;
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  void allowLongTransactions() {
    TypedControl.find(this).orElseThrow().transactions().orElseThrow().commitAbove(2 << 20);
  }

  Replica restart(String... appended) throws IOException {
    flush().toCompletableFuture().join();
    close();
    String[] all = Stream.concat(Stream.of(steps), Stream.of(appended)).toArray(String[]::new);
    return new Replica(database, log, context.directory, context.isStrict, all).start();
  }

  Path checkpointTo(Path directory) throws IOException {
    var checkpoint = checkpoint(directory);
    checkpoint.write();
    checkpoint.release();
    return directory;
  }

  @Override
  protected String apply(Long command, long index) throws Exception {
    return String.valueOf(log.bodies.get(command.intValue()).run(this));
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return onTime == null ? Optional.empty() : Optional.of(Instant.EPOCH);
  }

  @Override
  public void onTime(Instant now) throws Exception {
    var _ = onTime.run(this);
  }

  byte[] settings(boolean isStrict) {
    return Log.settings(isStrict, schemaFingerprints());
  }

  /** Applies one batch. Returns each command's result or rejection. */
  List<String> batch(byte[]... entries) {
    List<String> results = new ArrayList<>();
    long first = index + 1;
    apply(
        new Batch<Applied<String>>() {
          @Override
          public int size() {
            return entries.length;
          }

          @Override
          public long index(int position) {
            return first + position;
          }

          @Override
          public byte[] command(int position) {
            return entries[position];
          }

          @Override
          public boolean isAwaited(int position) {
            return true;
          }

          @Override
          public void result(int position, Applied<String> result) {
            try {
              if (entries[position][1] <= 1) {
                results.add(result.value());
              }
            } catch (RejectedException e) {
              results.add(e.getMessage());
            }
          }
        });
    index += entries.length;
    return results;
  }

  String run(Body body) {
    return batch(log.command(body)).get(0);
  }

  String write(String sql, Object... parameters) {
    return run(replica -> replica.update(sql, parameters));
  }

  /** The first column of a query that runs in a command. */
  String select(String sql, Object... parameters) {
    return run(replica -> String.join(",", replica.rows(sql, parameters)));
  }

  List<String> rows(String sql, Object... parameters) {
    return query(sql, row -> String.valueOf(row.getString(1)), parameters);
  }

  <T> List<T> map(String sql, RowMapper<T> mapper, Object... parameters) {
    return query(sql, mapper, parameters);
  }

  /** Runs a client's read, as the host does. */
  Object read(Body body) {
    return readAt(0, body);
  }

  Object readAt(long millis, Body body) {
    FutureTask<Object> read = new FutureTask<>(() -> body.run(this));
    TypedControl.find(this).orElseThrow().runReads(millis, read);
    try {
      return read.get();
    } catch (ExecutionException | InterruptedException e) {
      throw new CompletionException(e.getCause());
    }
  }

  int featureLevel() {
    return groupSettings().featureLevel();
  }

  String hash() throws IOException {
    return hash(canonicalState());
  }

  static String hash(Snapshot view) throws IOException {
    MessageDigest sha256 = Sha256.newDigest();
    try {
      view.writeTo(new DigestOutputStream(OutputStream.nullOutputStream(), sha256));
    } finally {
      view.release();
    }
    return HexFormat.of().formatHex(sha256.digest());
  }
}
