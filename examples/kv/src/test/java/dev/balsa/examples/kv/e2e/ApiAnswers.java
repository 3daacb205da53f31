// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthRoleGetRequest;
import dev.balsa.examples.kv.proto.AuthRoleListRequest;
import dev.balsa.examples.kv.proto.AuthUserGetRequest;
import dev.balsa.examples.kv.proto.AuthUserListRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.Event;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LeaseLeasesRequest;
import dev.balsa.examples.kv.proto.LeaseStatus;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveRequest;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveResponse;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.proto.WatchRequest;
import dev.balsa.examples.kv.proto.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Collects what a server answers about its whole state, in a form that two servers can share. */
final class ApiAnswers {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private final Map<String, Object> answers = new TreeMap<>();
  private final Channel anonymous;

  private ApiAnswers(Channel anonymous) {
    this.anonymous = anonymous;
  }

  /**
   * The answers by question.
   *
   * @param passwords of the users that have one, with {@code root}; empty without authentication
   */
  static Map<String, Object> of(Channel channel, Map<String, String> passwords) {
    ApiAnswers all = new ApiAnswers(channel);
    Channel root = passwords.isEmpty() ? channel : all.login("root", passwords.get("root"));
    all.history(root);
    all.leases(root);
    all.accounts(root, passwords);
    return all.answers;
  }

  private void ask(String question, Supplier<Object> call) {
    try {
      answers.put(question, call.get());
    } catch (StatusRuntimeException e) {
      answers.put(question, e.getMessage());
    }
  }

  private Channel login(String user, String password) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(anonymous).withWaitForReady().authenticate(request).getToken());
    return ClientInterceptors.intercept(
        anonymous, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static RangeResponse range(Channel channel, long revision) {
    return KVGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .range(
            RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(revision).build());
  }

  private void history(Channel root) {
    long last = range(root, 0).getHeader().getRevision();
    answers.put("revision", last);
    for (long each = 1; each <= last + 1; each++) {
      long revision = each;
      ask("range at " + revision, () -> range(root, revision).getKvsList());
      // If the store is compacted at its last revision, there may be no event to end the wait.
      boolean mayBeSilent =
          revision == last && answers.get("range at " + (last - 1)) instanceof String;
      if (revision <= last && !mayBeSilent) {
        ask("watch from " + revision, () -> watch(root, revision, last));
      }
    }
  }

  private static Object watch(Channel root, long from, long last) {
    ClientCall<WatchRequest, WatchResponse> call =
        root.newCall(
            WatchGrpc.getWatchMethod(),
            CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS));
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(ALL)
            .setRangeEnd(ALL)
            .setStartRevision(from)
            .setPrevKv(true);
    Iterator<WatchResponse> responses =
        ClientCalls.blockingServerStreamingCall(
            call, WatchRequest.newBuilder().setCreateRequest(create).build());
    List<Event> events = new ArrayList<>();
    try {
      while (events.isEmpty() || events.get(events.size() - 1).getKv().getModRevision() < last) {
        WatchResponse response = responses.next();
        if (response.getCanceled()) {
          return "compacted at " + response.getCompactRevision();
        }
        events.addAll(response.getEventsList());
      }
      return events;
    } finally {
      call.cancel("done", null);
    }
  }

  private void leases(Channel root) {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(root);
    for (LeaseStatus lease :
        leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList()) {
      LeaseTimeToLiveResponse time =
          leases.leaseTimeToLive(
              LeaseTimeToLiveRequest.newBuilder().setID(lease.getID()).setKeys(true).build());
      answers.put(
          "lease " + lease.getID(),
          List.of(
              time.getGrantedTTL(),
              time.getTTL() > time.getGrantedTTL() / 2,
              time.getKeysList().stream().map(ByteString::toStringUtf8).sorted().toList()));
    }
  }

  private void accounts(Channel root, Map<String, String> passwords) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root);
    for (String user : auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()) {
      ask(
          "user " + user,
          () ->
              List.copyOf(
                  auth.userGet(AuthUserGetRequest.newBuilder().setName(user).build())
                      .getRolesList()));
    }
    for (String role : auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
      ask(
          "role " + role,
          () -> auth.roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build()).getPermList());
    }
    ask("anonymous range", () -> range(anonymous, 0).getCount());
    passwords.forEach(
        (user, password) -> {
          ask("wrong password of " + user, () -> login(user, "x" + password));
          Channel channel = login(user, password);
          for (String key : List.of("a", "big", "txn/1", "z")) {
            RangeRequest get =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
            ask(
                user + " reads " + key,
                () -> KVGrpc.newBlockingStub(channel).range(get).getCount());
          }
        });
  }
}
