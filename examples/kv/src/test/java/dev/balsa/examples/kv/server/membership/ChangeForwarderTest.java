// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.membership;

import static dev.balsa.raft.memory.RecordingListener.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.ForwardedChange;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.UserAddOptions;
import dev.balsa.examples.kv.server.ServiceFixture;
import dev.balsa.examples.kv.server.request.LocalReplica;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.spi.LogIdentity;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A follower forwards changes to a leader over real peer ports. */
@Timeout(120)
@Tag("slow")
class ChangeForwarderTest {
  private static final long LEADER = LocalReplica.MEMBER;
  private static final long FOLLOWER = 2;
  private static final ForwardedChange ADD =
      ForwardedChange.newBuilder()
          .setAdd(MemberAddRequest.newBuilder().addPeerURLs("http://new:1"))
          .setAddedId(9)
          .build();

  private final ServiceFixture leader = new ServiceFixture();
  private final NettyTransport leaderPort = NettyTransport.builder().bind("127.0.0.1:0").build();
  private final NettyTransport followerPort = NettyTransport.builder().bind("127.0.0.1:0").build();
  private final ChangeForwarder atLeader = new ChangeForwarder(leaderPort, Duration.ofMinutes(1));
  private final BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();

  @BeforeEach
  void start() throws IOException {
    RecordingListener listener = new RecordingListener();
    listener.addresses = Map.of(FOLLOWER, "127.0.0.1:2");
    leaderPort.start(new LogIdentity(1, new MemberId(LEADER, 1), 1), listener);
    followerPort.start(new LogIdentity(1, new MemberId(FOLLOWER, 1), 1), new RecordingListener());
    followerPort.addPeer(LEADER, "127.0.0.1:" + leaderPort.boundAddress().getPort());
    Member started = Member.newBuilder().setID(LEADER).setName("leader").build();
    leader.replica.propose(Command.of(started)).join();
    change(MembershipChange.none().addLearner(PeerUrls.member(FOLLOWER, List.of("http://f:2"))));
  }

  private void change(MembershipChange change) {
    leader.replica.changeMembership(change.expecting(leader.replica.membership.id())).join();
  }

  @AfterEach
  void stop() {
    followerPort.close();
    leaderPort.close();
    leader.close();
  }

  private void serve() {
    Duration patience = Duration.ofSeconds(3);
    new ClusterService(
            leader.context,
            new MemberChanges(leader.context, leader.timer, leader.timer::nanos, patience))
        .forwardingWith(atLeader);
  }

  private void send(@Nullable Caller caller, ForwardedChange change) {
    new ChangeForwarder(followerPort, Duration.ofMinutes(1))
        .forward(
            LEADER,
            caller,
            change,
            new ChangeForwarder.Result() {
              @Override
              public void onChanged(List<Member> members) {
                outcomes.add("members " + members.stream().map(Member::getID).toList());
              }

              @Override
              public void onFailed(Status status) {
                outcomes.add(status.toString());
              }
            },
            () -> outcomes.add("retry"));
  }

  private void assertRefused(@Nullable Caller caller, ForwardedChange change, KvError error)
      throws InterruptedException {
    send(caller, change);
    assertThat(await(outcomes)).isEqualTo(error.status().toString());
    assertThat(leader.replica.membership.contains(9)).isFalse();
  }

  private Caller addUser(String name) {
    leader.auth.userAdd(
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build());
    return new Caller(name, leader.machine.accounts().user(name).getSince());
  }

  @Test
  @Tag("S21")
  void leaderAuthorizesTheForwardedCaller() throws Exception {
    serve();
    Caller root = addUser("root");
    Caller plain = addUser("plain");
    leader.auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
    leader.auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    leader.auth.authEnable(AuthEnableRequest.getDefaultInstance());

    assertRefused(null, ADD, KvError.USER_EMPTY);
    assertRefused(plain, ADD, KvError.PERMISSION_DENIED);
    assertRefused(new Caller("root", root.since() + 1), ADD, KvError.INVALID_TOKEN);
    send(root, ADD);
    assertThat(await(outcomes)).isEqualTo("members " + List.of(FOLLOWER, 9L, LEADER));
  }

  @Test
  void leaderValidatesTheChangeAndItsSender() throws Exception {
    serve();
    assertRefused(null, ForwardedChange.getDefaultInstance(), KvError.INVALID_CHANGE);
    assertRefused(null, ADD.toBuilder().clearAddedId().build(), KvError.INVALID_CHANGE);
    ForwardedChange noUrls = ADD.toBuilder().setAdd(MemberAddRequest.getDefaultInstance()).build();
    assertRefused(null, noUrls, KvError.BAD_MEMBER_URLS);
    change(MembershipChange.none().remove(FOLLOWER));
    assertRefused(null, ADD, KvError.NOT_A_MEMBER);
  }

  @Test
  void changeIsRetriedIfItWasNotSentOrThePeerDoesNotLead() throws Exception {
    send(null, ADD);
    assertThat(await(outcomes)).isEqualTo("retry");
    atLeader.serve((from, caller, change, result) -> result.onFailed(KvError.NOT_LEADER.status()));
    send(null, ADD);
    assertThat(await(outcomes)).isEqualTo("retry");
  }

  @Test
  void changeWithoutAReplyTimesOutAndIsNotRetried() throws Exception {
    BlockingQueue<ForwardedChange> received = new LinkedBlockingQueue<>();
    atLeader.serve((from, caller, change, result) -> received.add(change));
    send(null, ADD);
    assertThat(await(received)).isEqualTo(ADD);
    leaderPort.close();
    assertThat(await(outcomes)).isEqualTo(KvError.TIMED_OUT.status().toString());
  }
}
