// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import com.google.gson.JsonObject;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.AlarmMember;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.server.request.Requests;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.raft.node.RepairStatus;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * {@code /health}, and {@code /livez} and {@code /readyz} with their named checks, as described in
 * examples/kv/docs/metrics.md.
 *
 * <p><b>Threads.</b> Safe for use by any event loop.
 */
@NullMarked
final class HealthChecks {
  private static final String CORRUPTION = "data_corruption";
  private static final String LINEARIZABLE = "linearizable_read";

  /** As in etcd 3.6, but not part of {@code /readyz}, which learners have always passed. */
  private static final String NON_LEARNER = "non_learner";

  /** Fails only for a stalled loop: a read of the member's own state takes no lock and no I/O. */
  private static final String SERIALIZABLE = "serializable_read";

  private static final String STALLED = "the event loop is stalled";

  private static final Map<String, List<String>> CHECKS =
      Map.of(
          "/livez",
          List.of(SERIALIZABLE),
          "/livez/" + SERIALIZABLE,
          List.of(SERIALIZABLE),
          "/readyz",
          List.of(CORRUPTION, SERIALIZABLE, LINEARIZABLE),
          "/readyz/" + CORRUPTION,
          List.of(CORRUPTION),
          "/readyz/" + SERIALIZABLE,
          List.of(SERIALIZABLE),
          "/readyz/" + LINEARIZABLE,
          List.of(LINEARIZABLE),
          "/readyz/" + NON_LEARNER,
          List.of(NON_LEARNER));

  private final ServiceContext context;

  HealthChecks(ServiceContext context) {
    this.context = context;
  }

  static boolean has(String path) {
    return path.equals("/health") || CHECKS.containsKey(path);
  }

  void serve(Exchange exchange, QueryStringDecoder uri) {
    Map<String, List<String>> query = uri.parameters();
    List<String> excluded = query.getOrDefault("exclude", List.of());
    List<String> all = CHECKS.get(uri.path());
    if (all == null) {
      boolean isSerializable = query.getOrDefault("serializable", List.of()).contains("true");
      serveHealth(exchange, excluded, isSerializable);
      return;
    }
    List<String> checks = new ArrayList<>(all);
    if (uri.path().lastIndexOf('/') == 0) {
      checks.removeAll(excluded);
    }
    boolean isVerbose = query.containsKey("verbose");
    boolean isStalled =
        uri.path().startsWith("/livez")
            ? context.replica().needsRestart()
            : context.replica().isLoopStalled();
    Consumer<String> report = problem -> report(exchange, checks, isVerbose, isStalled, problem);
    if (checks.contains(LINEARIZABLE)
        && context.replica().isStateIncomplete()
        && !repairProblem().isEmpty()) {
      report.accept("the store is incomplete");
    } else if (checks.contains(LINEARIZABLE)) {
      read(exchange, "there is no leader", report);
    } else {
      report.accept("");
    }
  }

  private void report(
      Exchange exchange,
      List<String> checks,
      boolean isVerbose,
      boolean isStalled,
      String readProblem) {
    StringBuilder lines = new StringBuilder();
    boolean isOk = true;
    for (String check : checks) {
      String problem =
          switch (check) {
            case CORRUPTION -> isCorrupt() ? "alarm activated: CORRUPT" : repairProblem();
            case LINEARIZABLE -> readProblem;
            case SERIALIZABLE -> isStalled ? STALLED : "";
            case NON_LEARNER -> isLearner() ? "not supported for learner" : "";
            default -> "";
          };
      isOk &= problem.isEmpty();
      lines.append(
          problem.isEmpty() ? "[+]" + check + " ok" : "[-]" + check + " failed: " + problem);
      lines.append('\n');
    }
    if (isOk) {
      exchange.respond(HttpResponseStatus.OK, Exchange.TEXT, (isVerbose ? lines : "") + "ok\n");
    } else {
      exchange.respond(HttpResponseStatus.SERVICE_UNAVAILABLE, Exchange.TEXT, lines + "\n");
    }
  }

  private boolean isLearner() {
    return context.replica().status().membership().learners().contains(context.memberId());
  }

  private boolean isCorrupt() {
    return context.alarms().stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
  }

  /** A repair that keeps the member from serving or voting, or is stuck; empty if there is none. */
  private String repairProblem() {
    return context.replica().repairs().stream()
        .filter(
            repair ->
                context.replica().isStateIncomplete()
                    || repair.kind() == RepairStatus.Kind.STATE
                    || repair.phase() == RepairStatus.Phase.BLOCKED)
        .map(ServiceContext::describe)
        .findFirst()
        .orElse("");
  }

  private void serveHealth(Exchange exchange, List<String> excluded, boolean isSerializable) {
    for (AlarmMember alarm : context.alarms()) {
      if (!excluded.contains(alarm.getAlarm().toString())) {
        respondHealth(exchange, "ALARM " + alarm.getAlarm());
        return;
      }
    }
    String repair = repairProblem();
    if (isSerializable) {
      // Used as a liveness probe, which must not kill a member in the middle of its repair.
      respondHealth(exchange, context.replica().needsRestart() ? STALLED : "");
    } else if (!repair.isEmpty()) {
      respondHealth(exchange, repair);
    } else {
      read(exchange, "RAFT NO LEADER", problem -> respondHealth(exchange, problem));
    }
  }

  private static void respondHealth(Exchange exchange, String problem) {
    JsonObject body = new JsonObject();
    body.addProperty("health", String.valueOf(problem.isEmpty()));
    body.addProperty("reason", problem);
    exchange.respond(
        problem.isEmpty() ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
        Exchange.JSON,
        body.toString());
  }

  /** Tries a linearizable read. Reports its problem, empty for none, on the connection's thread. */
  private void read(Exchange exchange, String withoutLeader, Consumer<String> problem) {
    if (context.replica().isLoopStalled()) {
      problem.accept(STALLED);
      return;
    }
    if (context.replica().status().leader() == 0) {
      problem.accept(withoutLeader);
      return;
    }
    if (!exchange.tryAdmit()) {
      return;
    }
    context
        .requests()
        .awaitFresh(
            new Requests.Outcome() {
              @Override
              public void onResult(Result none) {
                exchange.connection.execute(() -> problem.accept(""));
              }

              @Override
              public void onError(KvError error) {
                String text = String.valueOf(error.status().getDescription());
                exchange.connection.execute(() -> problem.accept(text));
              }
            });
  }
}
