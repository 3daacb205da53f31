// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.membership;

import static dev.balsa.examples.kv.server.request.ServiceContext.answer;
import static dev.balsa.examples.kv.server.request.ServiceContext.fail;

import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.ForwardedChange;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.MemberAddResponse;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.MemberListResponse;
import dev.balsa.examples.kv.proto.MemberPromoteRequest;
import dev.balsa.examples.kv.proto.MemberPromoteResponse;
import dev.balsa.examples.kv.proto.MemberRemoveRequest;
import dev.balsa.examples.kv.proto.MemberRemoveResponse;
import dev.balsa.examples.kv.proto.MemberUpdateRequest;
import dev.balsa.examples.kv.proto.MemberUpdateResponse;
import dev.balsa.examples.kv.server.request.Requests;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.raft.model.Membership;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Who belongs to the cluster. Any member takes requests to change that; one that does not lead
 * passes them on.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final ServiceContext context;
  private final MemberChanges changes;

  /** Null for a member without a peer port. */
  private volatile ChangeForwarder forwarder;

  public ClusterService(ServiceContext context, MemberChanges changes) {
    this.context = context;
    this.changes = changes;
  }

  /** Forwards changes over the peer port from now on, and takes those that others forward. */
  public ClusterService forwardingWith(ChangeForwarder forwarder) {
    this.forwarder = forwarder;
    forwarder.serve((from, caller, change, result) -> changeFor(from.id(), caller, change, result));
    return this;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> client) {
    if (request.getLinearizable()) {
      context.withFreshAccess(client, anyUser -> answerList(client));
    } else if (context.callers().admits(client)) {
      answerList(client);
    }
  }

  private void answerList(StreamObserver<MemberListResponse> client) {
    answer(
        client,
        MemberListResponse.newBuilder()
            .setHeader(context.header(0))
            .addAllMembers(describe(context.replica().status().membership()))
            .build());
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> client) {
    try {
      List<String> urls = PeerUrls.check(request.getPeerURLsList());
      long id = MemberId.ofAdded(urls, context.clusterId(), RANDOM.nextLong());
      new Change<>(
              client,
              members -> {
                MemberAddResponse.Builder reply =
                    MemberAddResponse.newBuilder()
                        .setHeader(context.header(0))
                        .addAllMembers(members);
                members.stream().filter(each -> each.getID() == id).forEach(reply::setMember);
                return reply.build();
              },
              ForwardedChange.newBuilder().setAdd(request).setAddedId(id).build())
          .start();
    } catch (RequestException e) {
      fail(client, e.error());
    }
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> client) {
    Function<List<Member>, MemberRemoveResponse> reply =
        members ->
            MemberRemoveResponse.newBuilder()
                .setHeader(context.header(0))
                .addAllMembers(members)
                .build();
    new Change<>(client, reply, ForwardedChange.newBuilder().setRemove(request).build()).start();
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> client) {
    Function<List<Member>, MemberUpdateResponse> reply =
        members ->
            MemberUpdateResponse.newBuilder()
                .setHeader(context.header(0))
                .addAllMembers(members)
                .build();
    new Change<>(client, reply, ForwardedChange.newBuilder().setUpdate(request).build()).start();
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> client) {
    Function<List<Member>, MemberPromoteResponse> reply =
        members ->
            MemberPromoteResponse.newBuilder()
                .setHeader(context.header(0))
                .addAllMembers(members)
                .build();
    new Change<>(client, reply, ForwardedChange.newBuilder().setPromote(request).build()).start();
  }

  /** Validates a change, from a client or another member. */
  private MemberRules.Wish wishOf(ForwardedChange change) throws RequestException {
    return switch (change.getChangeCase()) {
      case ADD ->
          MemberRules.add(
              change.getAddedId(),
              PeerUrls.check(change.getAdd().getPeerURLsList()),
              change.getAdd().getIsLearner(),
              context.limits());
      case REMOVE -> MemberRules.remove(change.getRemove().getID(), context.limits());
      case UPDATE ->
          MemberRules.update(
              change.getUpdate().getID(), PeerUrls.check(change.getUpdate().getPeerURLsList()));
      case PROMOTE -> MemberRules.promote(change.getPromote().getID(), context.limits());
      case CHANGE_NOT_SET -> throw new RequestException(KvError.INVALID_CHANGE);
    };
  }

  /** Cleans up after a change that this member has made as the leader; returns the members. */
  private List<Member> finish(ForwardedChange change, Membership membership) {
    if (change.hasRemove()) {
      forget(change.getRemove().getID());
    }
    return describe(membership);
  }

  /** Makes a change that another member has forwarded. It is never forwarded again. */
  private void changeFor(
      long from, Caller caller, ForwardedChange change, ChangeForwarder.Result result) {
    MemberRules.Wish wish;
    try {
      if (change.hasAdd() && change.getAddedId() == 0) {
        throw new RequestException(KvError.INVALID_CHANGE);
      }
      wish = wishOf(change);
    } catch (RequestException e) {
      result.onFailed(e.error().status());
      return;
    }
    changes.change(
        view -> {
          // A member that was removed while its request waited may no longer speak for users.
          if (!view.membership().contains(from)) {
            throw new RequestException(KvError.NOT_A_MEMBER);
          }
          // The follower's accounts may be stale; those of a confirmed leader are not.
          context.access(caller).checkFull();
          return wish.steps(view);
        },
        new MemberChanges.Outcome() {
          @Override
          public void onDone(Membership membership) {
            result.onChanged(finish(change, membership));
          }

          @Override
          public void onElsewhere(long leader, Runnable again) {
            onError(KvError.NOT_LEADER);
          }

          @Override
          public void onError(KvError error) {
            result.onFailed(error.status());
          }
        });
  }

  /** The members of a configuration as clients see them. */
  private List<Member> describe(Membership membership) {
    Map<Long, Member> described = context.machine().members();
    return membership.members().stream()
        .map(
            member -> {
              // A member that has never run yet has said nothing of itself: clients take one
              // without a name for not started.
              Member description = described.getOrDefault(member.id(), Member.getDefaultInstance());
              return Member.newBuilder()
                  .setID(member.id())
                  .setName(description.getName())
                  .addAllClientURLs(description.getClientURLsList())
                  .addAllPeerURLs(PeerUrls.of(member))
                  .setIsLearner(ClusterView.isLearner(membership, member.id()))
                  .build();
            })
        .toList();
  }

  /** What a member has said of itself goes with it; nobody waits for that, or misses it. */
  private void forget(long id) {
    context.replica().propose(Command.forgetting(id));
  }

  /** A request to change the members, on its way. */
  private final class Change<A> implements MemberChanges.Outcome {
    private final StreamObserver<A> client;
    private final Function<List<Member>, A> reply;
    private final ForwardedChange change;
    private final Context call = Context.current();

    /**
     * Takes a request.
     *
     * @param reply the answer, by the members as they are then
     */
    Change(StreamObserver<A> client, Function<List<Member>, A> reply, ForwardedChange change) {
      this.change = change;
      this.client = client;
      this.reply = reply;
    }

    void start() {
      MemberRules.Wish wish;
      try {
        wish = wishOf(change);
      } catch (RequestException e) {
        fail(client, e.error());
        return;
      }
      changes.change(
          view -> {
            // Asked of a confirmed leader, which knows of every change of the accounts.
            context.callers().access(call).checkFull();
            return wish.steps(view);
          },
          this);
    }

    @Override
    public void onDone(Membership membership) {
      answer(client, reply.apply(finish(change, membership)));
    }

    @Override
    public void onError(KvError error) {
      fail(client, error);
    }

    @Override
    public void onElsewhere(long id, Runnable again) {
      if (forwarder == null) {
        fail(client, KvError.NOT_LEADER);
      } else {
        forward(id, again);
      }
    }

    private void forward(long id, Runnable again) {
      ChangeForwarder.Result result =
          new ChangeForwarder.Result() {
            @Override
            public void onChanged(List<Member> members) {
              onceHere(() -> answer(client, reply.apply(members)));
            }

            @Override
            public void onFailed(Status status) {
              client.onError(status.asException());
            }
          };
      try {
        Caller caller = context.callers().of(call);
        forwarder.forward(id, caller, change, result, again);
      } catch (RequestException e) {
        fail(client, e.error());
      }
    }

    /** Clients ask the member that has answered them for the members next. */
    private void onceHere(Runnable finish) {
      context
          .requests()
          .awaitFresh(
              new Requests.Outcome() {
                @Override
                public void onResult(Result none) {
                  finish.run();
                }

                @Override
                public void onError(KvError error) {
                  // It is done all the same, also if it is this member that has been removed.
                  finish.run();
                }
              });
    }
  }
}
