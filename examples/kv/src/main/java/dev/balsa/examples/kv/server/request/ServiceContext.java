// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.Access;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.AlarmMember;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.proto.ResponseHeader;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.raft.node.RepairStatus;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What all services work with.
 *
 * @param clusterId the cluster's id, as told to clients
 * @param memberId this member's id
 * @param machine the state, for reading
 * @param replica the node
 * @param requests the way to the node for requests
 * @param callers tells who calls
 * @param quota how large the store may grow
 * @param cleaner frees space after compactions
 * @param background runs what would hold up others; bounded, one task at a time
 * @param limits what clients may ask for
 */
public record ServiceContext(
    long clusterId,
    long memberId,
    KvMachine machine,
    Replica replica,
    Requests requests,
    Callers callers,
    Quota quota,
    Cleaner cleaner,
    Executor background,
    Limits limits) {
  /** The header of a reply at this revision of the store; 0 to leave it out. */
  public ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setMemberId(memberId)
        .setRevision(revision)
        .setRaftTerm(replica.status().hardState().term())
        .build();
  }

  /** What is wrong: what somebody has said, and who has no room while that is so. */
  public List<AlarmMember> alarms() {
    TreeSet<Long> full = FullDisks.of(replica.status());
    if (quota.isExceeded()) {
      full.add(memberId);
    }
    List<AlarmMember> all = new ArrayList<>(machine.alarms().all());
    for (long id : full) {
      AlarmMember alarm =
          AlarmMember.newBuilder().setMemberID(id).setAlarm(AlarmType.NOSPACE).build();
      if (!all.contains(alarm)) {
        all.add(alarm);
      }
    }
    return all;
  }

  /** One line about an unfinished repair, for status and health reports. */
  public static String describe(RepairStatus repair) {
    return (repair.phase() == RepairStatus.Phase.BLOCKED ? "repair is blocked: " : "repairing: ")
        + repair.description();
  }

  /** What this caller may do by now. To be asked when the state is taken that he is to read. */
  public Access access(Caller caller) throws RequestException {
    return Access.of(machine.accounts(), caller);
  }

  /** Replicates a command and answers with what {@code reply} makes of its result. */
  public <T> void propose(byte[] command, StreamObserver<T> client, Function<Result, T> reply) {
    proposeByCurrentCaller(
        command,
        new ClientOutcome(client) {
          @Override
          void onSuccess(Result result) {
            answer(client, reply.apply(result));
          }
        });
  }

  /**
   * Replicates a command in the name of who calls, and goes on with its result. To be called in the
   * service's method.
   */
  public void proposeThen(byte[] command, StreamObserver<?> client, Consumer<Result> next) {
    proposeByCurrentCaller(command, then(client, next));
  }

  private void proposeByCurrentCaller(byte[] command, Requests.Outcome outcome) {
    Caller caller;
    try {
      caller = callers.current();
    } catch (RequestException e) {
      outcome.onError(e.error());
      return;
    }
    proposeBy(caller, command, outcome);
  }

  /**
   * Replicates a command in the name of this caller. His rights are judged at its place in the log;
   * but who has none at all does not get to fill that.
   */
  public void proposeBy(Caller caller, byte[] command, Requests.Outcome outcome) {
    if (refusalOf(caller) == null) {
      requests.propose(Command.by(caller, command), outcome);
      return;
    }
    // This member may be behind, and nobody be asked any more.
    requests.awaitFresh(
        new Requests.Outcome() {
          @Override
          public void onResult(Result none) {
            KvError refusal = refusalOf(caller);
            if (refusal == null) {
              requests.propose(Command.by(caller, command), outcome);
            } else {
              outcome.onError(refusal);
            }
          }

          @Override
          public void onError(KvError error) {
            outcome.onError(error);
          }
        });
  }

  /** Why this caller may do nothing at all; null if that is not so. */
  private KvError refusalOf(Caller caller) {
    try {
      access(caller);
      return null;
    } catch (RequestException e) {
      return e.error();
    }
  }

  /**
   * A command of the kind that clients make, as this member's own. Where there have never been
   * accounts it stays as it is: there may be members of a version that knows none.
   */
  public byte[] own(byte[] command) {
    return machine.accounts() == Accounts.NONE ? command : Command.byMember(command);
  }

  /** Runs {@code read} when this member's state is fresh enough for a linearizable read. */
  public void whenFresh(StreamObserver<?> client, Runnable read) {
    requests.awaitFresh(then(client, none -> read.run()));
  }

  /** What is done for a caller, if he may. */
  public interface Guarded {
    void run(Access access) throws RequestException;
  }

  /**
   * Goes on with what the caller may do by accounts that are as new as the call. To be called in
   * the service's method.
   */
  public void withFreshAccess(StreamObserver<?> client, Guarded next) {
    Context call = Context.current();
    whenFresh(
        client,
        () -> {
          try {
            next.run(callers.access(call));
          } catch (RequestException e) {
            fail(client, e.error());
          }
        });
  }

  /** Runs {@code answer} when this member, which leads, has handed leadership to {@code target}. */
  public void transferLeadership(long target, StreamObserver<?> client, Runnable answer) {
    requests.transferLeadership(target, then(client, none -> answer.run()));
  }

  private static Requests.Outcome then(StreamObserver<?> client, Consumer<Result> next) {
    return new ClientOutcome(client) {
      @Override
      void onSuccess(Result result) {
        next.accept(result);
      }
    };
  }

  /** Reports errors and failed commands to the client, and leaves success to the subclass. */
  private abstract static class ClientOutcome implements Requests.Outcome {
    private final StreamObserver<?> client;

    ClientOutcome(StreamObserver<?> client) {
      this.client = client;
    }

    abstract void onSuccess(Result result);

    @Override
    public final void onResult(Result result) {
      if (result instanceof Result.Failure failure) {
        onError(failure.error());
      } else {
        onSuccess(result);
      }
    }

    @Override
    public final void onError(KvError error) {
      fail(client, error);
    }
  }

  /** Runs what takes long where it holds up nobody, if there is room. */
  public void inBackground(StreamObserver<?> client, Runnable task) {
    try {
      background.execute(task);
    } catch (RejectedExecutionException e) {
      fail(client, KvError.TOO_MANY_REQUESTS);
    }
  }

  public static <T> void answer(StreamObserver<T> client, T reply) {
    client.onNext(reply);
    client.onCompleted();
  }

  public static void fail(StreamObserver<?> client, KvError error) {
    client.onError(error.exception());
  }
}
