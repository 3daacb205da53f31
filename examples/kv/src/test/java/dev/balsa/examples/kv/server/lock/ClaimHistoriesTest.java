// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.lock;

import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.MachineListener;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.examples.kv.server.request.Cleaner;
import dev.balsa.examples.kv.server.request.LeaseTerms;
import dev.balsa.examples.kv.server.request.ManualTimer;
import dev.balsa.examples.kv.server.request.Quota;
import dev.balsa.examples.kv.server.request.Replica;
import dev.balsa.examples.kv.server.request.Requests;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.examples.kv.store.KeyVersion;
import dev.balsa.examples.kv.store.State;
import dev.balsa.examples.kv.watch.WatchHub;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.spi.StateMachine;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Clients that want one lock, lose patience and ask again, each with its own lease, through members
 * that lag and leaders that take along what they were sent; in an order that a seed decides. Two
 * never hold it at once, and as long as each that holds it gives it back, everybody gets it.
 */
@Tag("slow")
class ClaimHistoriesTest {
  private static final ByteString NAME = bytes("l");
  private static final int SEEDS = 1_000;
  private static final int CLIENTS = 3;
  private static final int MEMBERS = 2;
  private static final int STEPS = 300;

  /** Far more than it takes to serve all clients. */
  private static final int MAX_LAST_STEPS = 20_000;

  @Test
  void oneHoldsItAtATimeAndEverybodyInTheEnd() {
    for (int seed = 0; seed < SEEDS; seed++) {
      new History(seed).run();
    }
  }

  /** A command on its way to the log. */
  private record Proposal(Call call, byte[] command, CompletableFuture<Result> outcome) {}

  /** A question how far the log was when it was asked. */
  private record Read(Call call, int index, CompletableFuture<Long> outcome) {}

  private static final class History {
    private final Random random;
    private final String name;

    /** What is committed; of commands whose outcome nobody will hear, no more than the bytes. */
    private final List<Proposal> log = new ArrayList<>();

    private final List<Proposal> proposals = new ArrayList<>();
    private final List<Read> reads = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();

    /** Calls whose clients have gone, which their members have not noticed. */
    private final List<Call> unnoticed = new ArrayList<>();

    /** Has applied the whole log. */
    private final Member newest = new Member();

    History(int seed) {
      this.random = new Random(seed);
      this.name = "seed " + seed;
    }

    void run() {
      for (int i = 0; i < MEMBERS; i++) {
        members.add(new Member());
      }
      for (int lease = 1; lease <= CLIENTS; lease++) {
        clients.add(new Client(this, lease));
        append(Command.of(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build()));
      }
      for (int i = 0; i < STEPS; i++) {
        go();
        any(clients).act();
        if (random.nextInt(10) == 0) {
          lose();
        }
        if (random.nextInt(10) == 0 && !unnoticed.isEmpty()) {
          takeAny(unnoticed).claim.abandon();
        }
      }
      for (int i = 0; i < MAX_LAST_STEPS && !isQuiet(); i++) {
        go();
        any(clients).finish();
      }
      assertThat(isQuiet()).as("%s: everybody has had the lock", name).isTrue();
    }

    private boolean isQuiet() {
      return clients.stream().noneMatch(client -> client.wantsIt)
          && Queues.head(newest.state(), Queues.range(NAME), newest.state().revision()) == null;
    }

    /** Something goes on by itself. */
    private void go() {
      switch (random.nextInt(4)) {
        case 0 -> {
          if (!proposals.isEmpty()) {
            append(takeAny(proposals));
          }
        }
        case 1 -> any(members).apply(log, 1 + random.nextInt(4));
        case 2 -> any(members).hub.turn();
        default -> {
          if (!reads.isEmpty()) {
            Read read = takeAny(reads);
            if (read.call.member.applied < read.index) {
              reads.add(read);
            } else {
              read.outcome.complete((long) read.index);
            }
          }
        }
      }
    }

    /** A leader goes with a command, which the next one has or has not. */
    private void lose() {
      if (proposals.isEmpty()) {
        return;
      }
      Proposal lost = takeAny(proposals);
      if (lost.call.isGivenUp || lost.call.hasLost) {
        // In doubt the place would stay, until the client wants it again.
        proposals.add(lost);
        return;
      }
      lost.call.hasLost = true;
      if (random.nextBoolean()) {
        append(lost.command);
      }
      lost.outcome.completeExceptionally(new OutcomeUnknownException("lost"));
    }

    void append(byte[] command) {
      append(new Proposal(null, command, null));
    }

    private void append(Proposal proposal) {
      log.add(proposal);
      newest.apply(log, 1);
      clients.forEach(Client::check);
    }

    <T> T any(List<T> list) {
      return list.get(random.nextInt(list.size()));
    }

    private <T> T takeAny(List<T> list) {
      return list.remove(random.nextInt(list.size()));
    }
  }

  /** Has applied some of the log, and looks at it now and then. */
  private static final class Member {
    final KvMachine machine = new KvMachine(MachineListener.NONE);
    final WatchHub hub = new WatchHub(machine::state, () -> 0, Long.MAX_VALUE, () -> {});
    int applied;

    State state() {
      return machine.state();
    }

    void apply(List<Proposal> log, int count) {
      List<Proposal> next = log.subList(applied, Math.min(log.size(), applied + count));
      if (next.isEmpty()) {
        return;
      }
      int first = applied + 1;
      applied += next.size();
      machine.apply(
          new StateMachine.Batch<>() {
            @Override
            public int size() {
              return next.size();
            }

            @Override
            public long index(int position) {
              return first + position;
            }

            @Override
            public byte[] command(int position) {
              return next.get(position).command;
            }

            @Override
            public boolean isAwaited(int position) {
              Call call = next.get(position).call;
              return call != null && call.member == Member.this;
            }

            @Override
            public void result(int position, Result result) {
              next.get(position).outcome.complete(result);
            }
          });
    }
  }

  /** Wants the lock now and then, and once it does, does not rest before it has had it. */
  private static final class Client {
    private final History history;
    private final long lease;
    private final ByteString key;
    private boolean wantsIt;

    /** Null if none is under way. */
    private Call call;

    /** The place that it was granted, null if it does not hold the lock. */
    private KeyVersion held;

    Client(History history, long lease) {
      this.history = history;
      this.lease = lease;
      this.key = Queues.key(NAME, lease);
    }

    void act() {
      if (call != null && history.random.nextInt(10) == 0) {
        giveUp();
      }
      if (held != null
          ? history.random.nextInt(10) == 0
          : wantsIt || history.random.nextBoolean()) {
        wantsIt = true;
        finish();
      }
    }

    /** Does what it has begun. */
    void finish() {
      if (held != null) {
        held = null;
        wantsIt = false;
        history.append(Command.of(DeleteRangeRequest.newBuilder().setKey(key).build()));
      } else if (wantsIt && call == null) {
        call = new Call(this, history.any(history.members));
        call.claim.start();
      }
    }

    private void giveUp() {
      Call last = call;
      // One that is on its way would be let in, and might be granted what nobody waits for.
      boolean isUnnoticed = history.random.nextBoolean() && last.isWaiting();
      if (call == null) {
        // It has just ended.
        return;
      }
      last.isGivenUp = true;
      call = null;
      if (isUnnoticed) {
        history.unnoticed.add(last);
      } else {
        last.claim.abandon();
      }
    }

    void onHeld() {
      call = null;
      held = place(history.newest.state());
      State state = history.newest.state();
      assertThat(Queues.head(state, Queues.range(NAME), state.revision()))
          .as("%s: lease %d holds the lock", history.name, lease)
          .isNotNull()
          .isSameAs(held);
    }

    /** What it holds nobody takes away. */
    void check() {
      if (held != null) {
        assertThat(place(history.newest.state()))
            .as("%s: lease %d holds the lock", history.name, lease)
            .isNotNull()
            .extracting(KeyVersion::createRevision)
            .isEqualTo(held.createRevision());
      }
    }

    private KeyVersion place(State state) {
      return state.get(key.toByteArray(), state.revision());
    }
  }

  /** One call of a client, at one member. */
  private static final class Call implements Replica, Claim.Outcome {
    private final Client client;
    private final Member member;
    private final Claim claim;
    private boolean isGivenUp;

    /** Whether a leader took along something of it. */
    private boolean hasLost;

    /** How what it has asked for last will end. */
    private CompletableFuture<?> latest;

    Call(Client client, Member member) {
      this.client = client;
      this.member = member;
      ManualTimer timer = new ManualTimer();
      ServiceContext context =
          new ServiceContext(
              1,
              1,
              member.machine,
              this,
              new Requests(this, timer, timer::nanos, Duration.ofSeconds(7)),
              new Callers(member.machine::accounts, timer::nanos, Duration.ZERO),
              new Quota(member.machine, Long.MAX_VALUE),
              new Cleaner(member.machine, timer),
              Runnable::run,
              Limits.DEFAULTS);
      this.claim =
          new Claim(
              context,
              member.hub,
              new LeaseTerms(Duration.ofSeconds(1), () -> 1),
              NAME,
              client.lease,
              ByteString.EMPTY,
              "expired",
              null,
              this);
    }

    /** Whether it has a place and only waits for the one before it. */
    boolean isWaiting() {
      member.hub.turn();
      return latest != null && latest.isDone();
    }

    @Override
    public void onHeld(Claim held, long revision) {
      if (!isGivenUp) {
        client.onHeld();
      }
    }

    @Override
    public void onError(Status status) {
      if (!isGivenUp) {
        client.call = null;
        client.wantsIt = false;
      }
    }

    @Override
    public CompletableFuture<Result> propose(byte[] command) {
      CompletableFuture<Result> outcome = new CompletableFuture<>();
      client.history.proposals.add(new Proposal(this, command, outcome));
      latest = outcome;
      return outcome;
    }

    @Override
    public CompletableFuture<Long> readIndex() {
      CompletableFuture<Long> outcome = new CompletableFuture<>();
      client.history.reads.add(new Read(this, client.history.log.size(), outcome));
      latest = outcome;
      return outcome;
    }

    @Override
    public CompletableFuture<Membership> changeMembership(MembershipChange change) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(long target) {
      throw new UnsupportedOperationException();
    }

    @Override
    public dev.balsa.raft.model.Status status() {
      throw new UnsupportedOperationException();
    }
  }
}
