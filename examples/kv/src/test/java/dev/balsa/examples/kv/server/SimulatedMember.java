// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.LeaseTime;
import dev.balsa.examples.kv.proto.LeaseTimes;
import dev.balsa.examples.kv.server.ServiceModel.Reply;
import dev.balsa.examples.kv.server.ServiceModel.StoredKey;
import dev.balsa.examples.kv.server.SimulatedService.Login;
import dev.balsa.examples.kv.server.lock.Claim;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.examples.kv.server.request.LeaseTerms;
import dev.balsa.examples.kv.server.request.LocalReplica;
import dev.balsa.examples.kv.server.request.ManualTimer;
import dev.balsa.examples.kv.server.request.Quota;
import dev.balsa.examples.kv.server.request.Requests;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.examples.kv.store.KeyRange;
import dev.balsa.examples.kv.store.State;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.spi.StateMachine;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A member in the simulator, from a start to a crash: the state machine with its watch hub, lease
 * clock and token checks, and with watchers and lock waiters that stay while it installs snapshots.
 * After each batch and each snapshot it is compared with the model at the same log index.
 *
 * <p>Its clock advances by a second for each log index. The watch hub runs at random moments, so it
 * may be behind the state machine when a snapshot arrives.
 */
final class SimulatedMember implements StateMachine<Result> {
  private static final KeyRange ALL = new KeyRange(new byte[1], null);
  private static final Duration ELECTION = Duration.ofSeconds(1);

  /** Differences from the model. */
  final List<String> problems = new ArrayList<>();

  private final SimulatedService service;
  private final Chance chance;
  private final ManualTimer timer = new ManualTimer();

  /** A progress notification is due whenever the hub runs. */
  private final MachineParts parts =
      new MachineParts(timer, timer::nanos, ELECTION, Duration.ofNanos(1));

  private final KvMachine machine = parts.machine;
  private final LocalReplica replica = new LocalReplica(machine);
  private final ServiceContext context;
  private final List<SimulatedWatcher> watchers = new ArrayList<>();
  private final List<Waiter> waiters = new ArrayList<>();

  /** The results that new waiters get for their proposals, in order. */
  private final Queue<Result> lockResults = new ArrayDeque<>();

  /** By generation of a lease: the second at which this member learned of it. */
  private final Map<Long, Long> learnedAt = new HashMap<>();

  private long index;
  private ServiceModel expected = ServiceModel.INITIAL;

  SimulatedMember(SimulatedService service, Chance chance) {
    this.service = service;
    this.chance = chance;
    context =
        new ServiceContext(
            1,
            1,
            machine,
            replica,
            new Requests(replica, timer, timer::nanos, Duration.ofSeconds(7)),
            new Callers(machine::accounts, () -> 0, Duration.ZERO),
            new Quota(machine, Long.MAX_VALUE),
            parts.cleaner,
            Runnable::run,
            Limits.DEFAULTS);
    SimulatedService.SETUP.forEach(change -> replica.propose(Command.of(change.build())).join());
    replica.isStalled = true;
    parts.onLeader(1);
    service.logIn(expected.auth().password(), machine.accounts());
    for (String prefix : List.of("", "", "key0", ServiceModel.LOCK)) {
      Chance own = chance.fork("watcher", watchers.size());
      watchers.add(new SimulatedWatcher(parts.watches.hub(), prefix, own, service, problems));
    }
  }

  @Override
  public void apply(Batch<Result> batch) {
    advanceTo(batch.index(batch.size() - 1));
    Result[] results = new Result[batch.size()];
    machine.apply(new Recorded(batch, results));
    for (int i = 0; i < results.length; i++) {
      if (service.onApplied(batch.index(i), batch.command(i)) instanceof ServiceModel.Lock lock
          && results[i] instanceof Result.Txn txn
          && txn.succeeded()) {
        waiters.add(new Waiter(lock.lease(), txn));
      }
      if (batch.isAwaited(i)) {
        batch.result(i, results[i]);
      }
    }
    onNewState();
  }

  @Override
  public Snapshot snapshot() {
    long at = index;
    Snapshot snapshot = machine.snapshot();
    return out -> {
      new DataOutputStream(out).writeLong(at);
      snapshot.writeTo(out);
    };
  }

  @Override
  public void restore(InputStream in) throws IOException {
    boolean wasRunning = index > 0;
    advanceTo(new DataInputStream(in).readLong());
    if (wasRunning) {
      countInstall(service.stateAt(index));
    }
    machine.restore(in);
    onNewState();
  }

  private void countInstall(ServiceModel next) {
    service.count("install at a running member", true);
    String password = expected.auth().password();
    service.count(
        "install changes what a token allows",
        next.auth().tokenRefusal(password) != expected.auth().tokenRefusal(password));
    service.count("install changes leases", !next.leases().equals(expected.leases()));
    boolean skips = next.revision() > expected.revision();
    boolean compacts = next.compactRevision() > expected.revision() + 1;
    service.count("install skips events", skips && !compacts);
    service.count("install skips compacted events", compacts);
    service.count(
        "install with a lagging watcher",
        watchers.stream().anyMatch(watcher -> !watcher.isReading()));
    service.count("install compacts under a lock waiter", compacts && !waiters.isEmpty());
  }

  private void advanceTo(long newIndex) {
    timer.advance(1_000 * (newIndex - index));
    index = newIndex;
  }

  private void onNewState() {
    expected = service.stateAt(index);
    service.logIn(expected.auth().password(), machine.accounts());
    checkKeys();
    checkLeases();
    checkTokens();
    watchers.forEach(SimulatedWatcher::act);
    if (chance.oneIn(8)) {
      catchUp();
    } else if (!chance.oneIn(4)) {
      runHub();
    }
  }

  private void check(String what, Object actual, Object wanted) {
    if (!Objects.equals(actual, wanted)) {
      problems.add("index " + index + ", " + what + ": " + actual + " instead of " + wanted);
    }
  }

  private void checkKeys() {
    State state = machine.state();
    Map<String, StoredKey> keys = new HashMap<>();
    state.scan(
        ALL,
        state.revision(),
        key -> {
          String value = new String(key.value(), UTF_8);
          keys.put(
              new String(key.key(), UTF_8),
              new StoredKey(value, key.createRevision(), key.modRevision(), key.lease()));
          return true;
        });
    check("keys", keys, expected.keys());
    check("revision", state.revision(), expected.revision());
    check("compact revision", state.compactRevision(), expected.compactRevision());
  }

  /** A TTL counts from when this member learned of the grant or renewal, by log or by snapshot. */
  private void checkLeases() {
    Set<Long> expired = new HashSet<>();
    for (long id = 1; id <= SimulatedService.LEASES; id++) {
      Long generation = expected.leases().generations().get(id);
      long remaining = 0;
      if (generation != null) {
        learnedAt.putIfAbsent(generation, index);
        remaining = Math.max(0, learnedAt.get(generation) + ServiceModel.TTL_SECONDS - index);
        if (remaining == 0) {
          expired.add(id);
        }
      }
      check("lease " + id + " exists", machine.leases().contains(id), generation != null);
      check("TTL of lease " + id, parts.leaseClock.remainingSeconds(id), remaining);
    }
    check(
        "expired leases",
        parts.leaseClock.expired(SimulatedService.LEASES).getLeasesList().stream()
            .map(LeaseTime::getId)
            .collect(Collectors.toSet()),
        expired);
  }

  private void checkTokens() {
    for (Login login : service.logins) {
      KvError refusal = expected.auth().tokenRefusal(login.password());
      check("token of password " + login.password(), read(login).error(), refusal);
    }
  }

  /** Authorizes a read with this login's token. */
  Reply read(Login login) {
    Metadata headers = new Metadata();
    headers.put(Callers.TOKEN, login.token());
    try {
      Context call = context.callers().note(Context.ROOT, null, headers);
      context.callers().access(call).checkRead(List.of(bytes("key0")));
      return new Reply(machine.state().revision(), null);
    } catch (RequestException e) {
      return new Reply(machine.state().revision(), e.error());
    }
  }

  /** One lease that has expired by this member's clock, or none. */
  LeaseTimes expiredLease() {
    return parts.leaseClock.expired(1);
  }

  private void runHub() {
    parts.watches.hub().turn();
    while (!replica.stalled.isEmpty()) {
      replica.stalled.remove().outcome().complete(lockResults.remove());
    }
  }

  /** Lets the hub finish its work. Then no watcher and no lock waiter may be behind. */
  void catchUp() {
    watchers.forEach(SimulatedWatcher::resume);
    // More than a waiter needs to enqueue and confirm, or a watcher to start again and catch up.
    for (int i = 0; i < 8; i++) {
      runHub();
    }
    watchers.forEach(watcher -> check("watcher's revision", watcher.told(), expected.revision()));
    for (Waiter waiter : waiters) {
      check("lock call of lease " + waiter.lease + " waits", true, waiter.mustWait());
    }
  }

  /** Checks what its watchers received. */
  void checkWatchers() {
    watchers.forEach(SimulatedWatcher::check);
  }

  /**
   * A lock call. Only the simulator's clients can propose, so each member treats an applied lock
   * request as its own: it starts a claim, whose proposal gets that request's result.
   */
  private final class Waiter implements Claim.Outcome {
    private final long lease;
    private final StoredKey place;

    Waiter(long lease, Result.Txn entered) {
      this.lease = lease;
      this.place = new StoredKey("", entered.revision(), entered.revision(), lease);
      lockResults.add(entered);
      new Claim(
              context,
              parts.watches.hub(),
              new LeaseTerms(ELECTION, () -> 1),
              bytes(ServiceModel.LOCK),
              lease,
              ByteString.EMPTY,
              "expired",
              new Caller(Accounts.ROOT, machine.accounts().user(Accounts.ROOT).getSince()),
              this)
          .start();
    }

    boolean mustWait() {
      return expected.keys().containsValue(place) && !place.equals(expected.holder());
    }

    @Override
    public void onHeld(Claim claim, long revision) {
      waiters.remove(this);
      check("lock holder", place, expected.holder());
      service.count("lock acquired after waiting", revision > place.createRevision());
    }

    @Override
    public void onError(Status status) {
      waiters.remove(this);
      check("failed lock call is queued", expected.keys().containsValue(place), false);
    }
  }

  /** A batch of which every result is kept. */
  private static final class Recorded implements Batch<Result> {
    private final Batch<Result> batch;
    private final Result[] results;

    Recorded(Batch<Result> batch, Result[] results) {
      this.batch = batch;
      this.results = results;
    }

    @Override
    public int size() {
      return batch.size();
    }

    @Override
    public long index(int position) {
      return batch.index(position);
    }

    @Override
    public byte[] command(int position) {
      return batch.command(position);
    }

    @Override
    public boolean isAwaited(int position) {
      return true;
    }

    @Override
    public void result(int position, Result result) {
      results[position] = result;
    }
  }
}
