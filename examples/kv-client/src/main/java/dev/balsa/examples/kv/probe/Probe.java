// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.probe;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.MemberRemoveRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.StatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Asks the members of a local cluster how they are, for the cluster launcher, which works without
 * {@code etcdctl}. It is also a command:
 *
 * <pre>
 * Probe await --seconds S N=HOST:PORT...   ends 0 once a linearizable read works on each; else 1, a line "N reason" for each sick one
 * Probe status N=HOST:PORT...              a line "N role term revision" for each that answers
 * Probe add URL N=HOST:PORT...             adds the member with this peer URL, by one of these; done already is done; ends 0 or 1
 * Probe remove URL N=HOST:PORT...          removes it, likewise
 * </pre>
 */
public final class Probe {
  /** The key that {@code etcdctl endpoint health} reads; it need not exist. */
  private static final ByteString HEALTH_KEY = ByteString.copyFromUtf8("health");

  /** How a call ends of which nobody knows what came of it. Another member may do better. */
  private static final Set<Status.Code> UNSETTLED =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

  /** A busy machine may take seconds for a first answer. */
  private static final Duration ANSWER = Duration.ofSeconds(10);

  /** Of many. */
  private static final Duration ATTEMPT = Duration.ofSeconds(2);

  private static final long RETRY_MILLIS = 50;

  private Probe() {}

  public static void main(String[] arguments) throws InterruptedException {
    List<String> words = new ArrayList<>(List.of(arguments));
    String verb = words.isEmpty() ? "" : words.remove(0);
    if (verb.equals("await") && words.size() > 2 && words.get(0).equals("--seconds")) {
      Duration limit = Duration.ofSeconds(Long.parseLong(words.get(1)));
      System.exit(await(limit, targets(words.subList(2, words.size()))));
    }
    if (verb.equals("status") && !words.isEmpty()) {
      status(targets(words)).values().forEach(System.out::println);
      return;
    }
    if ((verb.equals("add") || verb.equals("remove")) && words.size() > 1) {
      String url = words.remove(0);
      String failure = verb.equals("add") ? add(url, targets(words)) : remove(url, targets(words));
      if (failure != null) {
        System.out.println(failure);
      }
      System.exit(failure == null ? 0 : 1);
    }
    System.err.println(
        "usage: Probe await --seconds S N=HOST:PORT... | status N=HOST:PORT..."
            + " | add URL N=HOST:PORT... | remove URL N=HOST:PORT...");
    System.exit(2);
  }

  private static Map<Integer, String> targets(List<String> words) {
    Map<Integer, String> targets = new TreeMap<>();
    for (String word : words) {
      int equals = word.indexOf('=');
      targets.put(Integer.parseInt(word.substring(0, equals)), word.substring(equals + 1));
    }
    return targets;
  }

  private static int await(Duration limit, Map<Integer, String> targets)
      throws InterruptedException {
    Map<Integer, String> sick =
        askAll(targets, (number, channel) -> awaitRead(number, channel, limit));
    sick.values().forEach(System.out::println);
    return sick.isEmpty() ? 0 : 1;
  }

  /** Null once a read has worked; after the deadline, the last reason why none did. */
  private static String awaitRead(int number, ManagedChannel channel, Duration limit) {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    while (true) {
      String failure = tryRead(channel);
      if (failure == null) {
        return null;
      }
      if (System.nanoTime() - deadlineNanos >= 0) {
        return number + " " + failure;
      }
      try {
        Thread.sleep(RETRY_MILLIS);
      } catch (InterruptedException e) {
        return number + " interrupted";
      }
    }
  }

  /**
   * Tries one linearizable read for up to 2 s. Returns null if it works on a voter, and else the
   * reason.
   */
  public static String tryRead(ManagedChannel channel) {
    try {
      read(channel);
      // A new or repaired member serves before it votes, but cannot yet make up for a stopped one.
      // Only after the read is its configuration current.
      return isLearner(channel) ? "it is still a learner" : null;
    } catch (StatusRuntimeException e) {
      // A refused connection backs off for seconds; the member may be there the next moment.
      channel.resetConnectBackoff();
      return reason(e);
    }
  }

  private static void read(ManagedChannel channel) {
    try {
      KVGrpc.newBlockingStub(channel)
          .withDeadlineAfter(ATTEMPT.toMillis(), TimeUnit.MILLISECONDS)
          .range(RangeRequest.newBuilder().setKey(HEALTH_KEY).build());
    } catch (StatusRuntimeException e) {
      // Asked for a name only once the read would have worked.
      if (!needsUser(e)) {
        throw e;
      }
    }
  }

  /** False if Status needs a user, and the member does not serve its metrics either. */
  private static boolean isLearner(ManagedChannel channel) {
    try {
      return MaintenanceGrpc.newBlockingStub(channel)
          .withDeadlineAfter(ATTEMPT.toMillis(), TimeUnit.MILLISECONDS)
          .status(StatusRequest.getDefaultInstance())
          .getIsLearner();
    } catch (StatusRuntimeException e) {
      if (!needsUser(e)) {
        throw e;
      }
    }
    try {
      return gauge(metrics(channel.authority()), "etcd_server_is_learner") == 1;
    } catch (IOException e) {
      return false;
    }
  }

  /** A line "N role term revision" for each endpoint that answers, by member number. */
  public static Map<Integer, String> status(Map<Integer, String> targets)
      throws InterruptedException {
    return askAll(targets, (number, channel) -> statusLine(number, targets.get(number), channel));
  }

  /** Null from a member that does not answer. */
  private static String statusLine(int number, String target, ManagedChannel channel) {
    try {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(ANSWER.toMillis(), TimeUnit.MILLISECONDS)
              .status(StatusRequest.getDefaultInstance());
      String role =
          status.getIsLearner()
              ? "learner"
              : status.getHeader().getMemberId() == status.getLeader() ? "leader" : "follower";
      return "%d %s %d %d"
          .formatted(number, role, status.getRaftTerm(), status.getHeader().getRevision());
    } catch (StatusRuntimeException e) {
      return needsUser(e) ? statusLineFromMetrics(number, target) : null;
    }
  }

  private static boolean needsUser(StatusRuntimeException e) {
    return "etcdserver: user name is empty".equals(e.getStatus().getDescription());
  }

  /** With authentication enabled, Status needs a user and the metrics do not. */
  private static String statusLineFromMetrics(int number, String target) {
    String text;
    try {
      text = metrics(target);
    } catch (IOException e) {
      return null;
    }
    String role =
        gauge(text, "etcd_server_is_learner") == 1
            ? "learner"
            : gauge(text, "etcd_server_is_leader") == 1 ? "leader" : "follower";
    return "%d %s %d %d"
        .formatted(
            number,
            role,
            gauge(text, "balsa_raft_term"),
            gauge(text, "etcd_debugging_mvcc_current_revision"));
  }

  /** The Prometheus metrics of the member at {@code host:port}. Times out after 10 s. */
  public static String metrics(String target) throws IOException {
    URLConnection connection =
        URI.create("http://" + target + "/metrics").toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout((int) ANSWER.toMillis());
    connection.setReadTimeout((int) ANSWER.toMillis());
    try (InputStream in = connection.getInputStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static long gauge(String metrics, String name) {
    return metrics
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length())))
        .sum();
  }

  /** Adds the member with this peer URL. Returns null on success, and else the reason. */
  public static String add(String url, Map<Integer, String> targets) {
    return change(
        targets,
        cluster -> {
          if (find(cluster, url).isEmpty()) {
            cluster.memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build());
          }
        });
  }

  /** Removes the member with this peer URL. Returns null on success, and else the reason. */
  public static String remove(String url, Map<Integer, String> targets) {
    return change(
        targets,
        cluster -> {
          for (Member member : find(cluster, url)) {
            cluster.memberRemove(MemberRemoveRequest.newBuilder().setID(member.getID()).build());
          }
        });
  }

  private static List<Member> find(ClusterGrpc.ClusterBlockingStub cluster, String url) {
    MemberListRequest request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return cluster.memberList(request).getMembersList().stream()
        .filter(member -> member.getPeerURLsList().contains(url))
        .toList();
  }

  /**
   * Has a change made by the first member that can be reached; one that refuses speaks for all.
   *
   * @param change finds out first whether it is made already: of an attempt that broke off, by this
   *     command or an earlier one, nobody knows what came of it
   */
  private static String change(
      Map<Integer, String> targets, Consumer<ClusterGrpc.ClusterBlockingStub> change) {
    String problem = "";
    for (String target : targets.values()) {
      ManagedChannel channel = open(target);
      try {
        change.accept(
            ClusterGrpc.newBlockingStub(channel)
                .withDeadlineAfter(ANSWER.toMillis(), TimeUnit.MILLISECONDS));
        return null;
      } catch (StatusRuntimeException e) {
        problem = target + ": " + reason(e);
        if (!UNSETTLED.contains(CallStatus.of(e).getCode())) {
          break;
        }
      } finally {
        channel.shutdownNow();
      }
    }
    return "the change is not confirmed: " + problem + "; to repeat it does no harm";
  }

  /** Asks all at once, each on a thread of its own, so that a hung member delays no other. */
  private static Map<Integer, String> askAll(
      Map<Integer, String> targets, BiFunction<Integer, ManagedChannel, String> question)
      throws InterruptedException {
    Map<Integer, String> answers = new ConcurrentSkipListMap<>();
    List<Thread> threads = new ArrayList<>();
    targets.forEach(
        (number, target) -> {
          Thread thread = new Thread(() -> ask(number, target, question, answers));
          thread.start();
          threads.add(thread);
        });
    for (Thread thread : threads) {
      thread.join();
    }
    return answers;
  }

  private static void ask(
      int number,
      String target,
      BiFunction<Integer, ManagedChannel, String> question,
      Map<Integer, String> answers) {
    ManagedChannel channel = open(target);
    try {
      String answer = question.apply(number, channel);
      if (answer != null) {
        answers.put(number, answer);
      }
    } finally {
      channel.shutdownNow();
    }
  }

  /**
   * A process's first call loads hundreds of classes, which on a busy machine can use up a deadline
   * before anything is sent. A call that has already expired loads them, and begins to connect.
   */
  private static ManagedChannel open(String target) {
    ManagedChannel channel = NettyChannelBuilder.forTarget(target).usePlaintext().build();
    try {
      KVGrpc.newBlockingStub(channel)
          .withDeadlineAfter(0, TimeUnit.MILLISECONDS)
          .range(RangeRequest.newBuilder().setKey(HEALTH_KEY).build());
    } catch (StatusRuntimeException expected) {
      // It says nothing about the member.
    }
    return channel;
  }

  private static String reason(StatusRuntimeException e) {
    Status status = e.getStatus();
    String text = status.getCode() + " " + status.getDescription();
    return text.replaceAll("\\s+", " ");
  }
}
