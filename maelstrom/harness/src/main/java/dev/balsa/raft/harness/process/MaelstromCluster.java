// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.process;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.network.Envelope;
import dev.balsa.raft.harness.network.MessageNetwork;
import dev.balsa.raft.harness.network.Network;
import dev.balsa.raft.harness.workload.Schema;
import dev.balsa.raft.harness.workload.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Nodes that speak Maelstrom's protocol on their standard input and output. */
public final class MaelstromCluster extends Cluster {
  private static final long EXIT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The history keeps every reply, and checking it takes many times their size in heap. */
  private static final long MAX_REPLY_BYTES = Runtime.getRuntime().maxMemory() / 24;

  /** How long a restarted node's peers wait for its setup, once it has sent them a message. */
  private static final long MAX_PEER_DELAY_MILLIS = 3_000;

  private final List<String> command;
  private final Path directory;
  private final MessageNetwork network;
  private final Duration initTimeout;
  private final AtomicLong replyBytes = new AtomicLong();
  private final AtomicLong deliveries = new AtomicLong();
  private final Thread carrier;
  private final MaelstromClient client;
  private final Map<String, MaelstromClient.Call> introductions = new LinkedHashMap<>();
  private final Map<String, SetupGate> gates = new HashMap<>();

  /** The requests that every new process gets after init. */
  private final List<ObjectNode> setup = new ArrayList<>();

  /**
   * A cluster that does not run yet.
   *
   * @param command the program and its arguments
   * @param names the nodes' names
   * @param directory where the nodes' directories and logs go
   * @param network what they talk through
   * @param initTimeout how long nodes may take to answer init and topology
   */
  public MaelstromCluster(
      List<String> command,
      List<String> names,
      Path directory,
      MessageNetwork network,
      Duration initTimeout) {
    super(names);
    this.command = List.copyOf(command);
    this.directory = directory;
    this.network = network;
    this.carrier = new Thread(network, "network");
    this.initTimeout = initTimeout;
    this.client = new MaelstromClient("c0", network, diagnostics());
  }

  @Override
  protected NodeProcess launch(String name) throws IOException {
    Path home = Files.createDirectories(directory.resolve("nodes").resolve(name));
    Path log = Files.createDirectories(directory.resolve("node-logs")).resolve(name + ".log");
    NodeOutput output = new NodeOutput(name, network, diagnostics(), this::countReply);
    TalkingProcess process = new TalkingProcess(command, home, new NodeLog(log), output);
    process.onUnexpectedExit(text -> diagnostics().problem(name, process.verdictOfExit(), text));
    ObjectNode init = Json.body("init").put("node_id", name);
    names().forEach(init.putArray("node_ids")::add);
    Consumer<Envelope> input = behindGate(name, output, message -> deliver(name, process, message));
    AtomicBoolean hasInit = new AtomicBoolean();
    network.connect(
        name,
        message -> {
          // Messages can be in flight when a node restarts, and most nodes fail on any before init.
          if (hasInit.get() || message.body().equals(init)) {
            hasInit.set(true);
            input.accept(message);
          }
        });
    introductions.put(name, client.call(name, init));
    return process;
  }

  private Consumer<Envelope> behindGate(String name, NodeOutput output, Consumer<Envelope> input) {
    if (setup.isEmpty()) {
      return input;
    }
    SetupGate gate =
        new SetupGate(
            input, message -> message.source().equals("c0") || message.body().has("in_reply_to"));
    // A node may need its peers to answer init. A silent one is more likely still starting.
    Runnable admitPeers = () -> gate.admit(message -> network.isServer(message.source()));
    output.onFirstPeerMessage(() -> runAfter(MAX_PEER_DELAY_MILLIS, admitPeers));
    runAfter(initTimeout.toMillis() / 2, admitPeers);
    gates.put(name, gate);
    return gate;
  }

  private static void runAfter(long millis, Runnable action) {
    CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS).execute(action);
  }

  private void deliver(String name, TalkingProcess process, Envelope message) {
    String line = message.toLine(deliveries.getAndIncrement());
    if (!process.hear(line)) {
      diagnostics()
          .warn(
              "overflow",
              () ->
                  name
                      + " has 32 MiB of unread input, so messages to it were dropped: "
                      + Json.excerpt(line.strip()));
    }
  }

  private void countReply(int bytes) {
    if (replyBytes.addAndGet(bytes) > MAX_REPLY_BYTES) {
      String text =
          "the test ended early because replies exceed %d MiB; lower --rate or --time-limit,"
              + " or raise -Xmx in BALSA_JAVA_OPTS";
      diagnostics().warn("history", () -> text.formatted(MAX_REPLY_BYTES >> 20));
      diagnostics().endTest();
    }
  }

  /** Until each knows who it is. */
  @Override
  protected void awaitLaunched(List<String> launched) throws InterruptedException {
    // Only now, so that no message of a node that starts early is lost before its peer is launched.
    if (carrier.getState() == Thread.State.NEW) {
      carrier.setDaemon(true);
      carrier.start();
    }
    long deadline = System.nanoTime() + initTimeout.toNanos();
    while (!introductions.isEmpty()) {
      String name = nextToAnswerInit(deadline);
      ObjectNode answer = await(name, "init", introductions.remove(name), deadline);
      if (answer != null && !answer.path("type").asText().equals("init_ok")) {
        diagnostics()
            .problem(
                name,
                Verdict.INVALID,
                "answered init without the type init_ok: " + Json.excerpt(answer));
      }
      SetupGate gate = gates.remove(name);
      if (gate != null) {
        for (ObjectNode body : setup) {
          requireAcknowledged(name, body);
        }
        gate.admit(message -> true);
      }
    }
  }

  /**
   * So that a slow node delays no other's setup. At the deadline, returns the first that is late.
   */
  private String nextToAnswerInit(long deadline) throws InterruptedException {
    while (System.nanoTime() - deadline < 0 && !diagnostics().hasEnded()) {
      for (Map.Entry<String, MaelstromClient.Call> init : introductions.entrySet()) {
        if (init.getValue().isAnswered()) {
          return init.getKey();
        }
      }
      TimeUnit.MILLISECONDS.sleep(5);
    }
    return introductions.keySet().iterator().next();
  }

  @Override
  public void askAll(ObjectNode body) throws InterruptedException {
    setup.add(body);
    for (String name : names()) {
      requireAcknowledged(name, body);
    }
  }

  private void requireAcknowledged(String name, ObjectNode body) throws InterruptedException {
    long deadline = System.nanoTime() + initTimeout.toNanos();
    String type = body.path("type").asText();
    ObjectNode answer = await(name, type, client.call(name, body.deepCopy()), deadline);
    String violation = answer == null ? null : Schema.EMPTY.violation(body, answer);
    if (violation != null) {
      diagnostics()
          .problem(name, Verdict.INVALID, "did not acknowledge " + type + ": " + violation);
    }
  }

  /** The reply to a request that the test cannot do without; null if the test ends first. */
  private ObjectNode await(String name, String type, MaelstromClient.Call call, long deadline)
      throws InterruptedException {
    while (!call.isAnswered() && !diagnostics().hasEnded()) {
      if (System.nanoTime() - deadline >= 0) {
        String text =
            "did not answer %s within %d ms (--init-timeout); end each message with a newline"
                + " and flush stdout; %s";
        NodeLog log = ((TalkingProcess) processes().get(name)).log();
        // A correct node on a busy machine can be this slow.
        diagnostics()
            .problem(
                name,
                Verdict.UNKNOWN,
                text.formatted(type, initTimeout.toMillis(), log.describe()));
      }
      TimeUnit.MILLISECONDS.sleep(5);
    }
    return call.await(0, TimeUnit.SECONDS);
  }

  @Override
  public Client newClient(String name) {
    return name.equals("c0") ? client : new MaelstromClient(name, network, diagnostics());
  }

  /** Ends the nodes, because their last output can explain why they did not answer. */
  @Override
  public void finish() throws InterruptedException {
    super.finish();
    List<TalkingProcess> all =
        processes().values().stream().map(TalkingProcess.class::cast).toList();
    all.forEach(TalkingProcess::closeInput);
    long deadline = System.nanoTime() + EXIT_NANOS;
    for (TalkingProcess process : all) {
      process.end(deadline);
    }
    carrier.interrupt();
  }

  @Override
  public Network network() {
    return network;
  }

  @Override
  public void kill(String name) throws InterruptedException {
    network.disconnect(name);
    super.kill(name);
  }

  @Override
  public void stop() throws InterruptedException {
    super.stop();
    carrier.interrupt();
  }
}
