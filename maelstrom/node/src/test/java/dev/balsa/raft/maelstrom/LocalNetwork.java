// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.awaitValue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.maelstrom.wire.MalformedLineException;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Nodes in this process, and between them lines as Maelstrom would carry them. */
final class LocalNetwork {
  private static final String CLIENT = "c1";

  private final Path directory;
  private final List<String> names;
  private final Map<String, Place> places = new ConcurrentHashMap<>();
  private final LinkedBlockingQueue<Envelope> answers = new LinkedBlockingQueue<>();
  private volatile Predicate<Envelope> isLost = message -> false;
  private LeaseReads leases = LeaseReads.OFF;
  private Member.Starter starter = DatabaseMember::start;
  private Consumer<Throwable> onBroken =
      cause -> {
        throw new AssertionError(cause);
      };
  private int lastMessage;

  /** A node, its input, and what writes its output. */
  private record Place(Node node, ExecutorService input, Thread output) {}

  LocalNetwork(Path directory, String... names) {
    this.directory = directory;
    this.names = List.of(names);
  }

  /** From now on such messages do not arrive. */
  void lose(Predicate<Envelope> which) {
    isLost = which;
  }

  /** Applies to the nodes that start later. */
  void useLeases(LeaseReads settings) {
    leases = settings;
  }

  /** Applies to the nodes that start later. */
  void use(Member.Starter members, Consumer<Throwable> failures) {
    starter = members;
    onBroken = failures;
  }

  /** Starts a node, and tells it who it is. */
  ObjectNode start(String name) throws InterruptedException {
    run(name);
    ObjectNode body = Json.body("init").put("node_id", name);
    names.forEach(body.putArray("node_ids")::add);
    return ask(name, body);
  }

  /** Starts a node that does not know yet who it is. */
  void run(String name) {
    run(name, FileSystem.real(), Duration.ZERO);
  }

  void run(String name, FileSystem files, Duration leaderWait) {
    Lines lines = new Lines(new Splitter());
    Thread output = new Thread(lines);
    output.start();
    Node node = new Node(starter, lines, files, directory, leaderWait, leases, onBroken);
    places.put(name, new Place(node, Executors.newSingleThreadExecutor(), output));
  }

  /** Ends a node; its data stays. */
  void stop(String name) throws InterruptedException {
    Place place = places.remove(name);
    place.input.shutdown();
    place.input.awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS);
    place.node.close();
    place.output.interrupt();
    place.output.join();
  }

  /** Asks on the thread that owns the node. */
  int featureLevel(String name) throws InterruptedException, ExecutionException {
    Place place = places.get(name);
    return place.input.submit(place.node::featureLevel).get();
  }

  /** Sends a request, and awaits its answer. */
  ObjectNode ask(String name, ObjectNode body) throws InterruptedException {
    int id = ++lastMessage;
    carry(new Envelope(CLIENT, name, body.put("msg_id", id)));
    while (true) {
      Envelope answer = answers.poll(DEADLINE_SECONDS, TimeUnit.SECONDS);
      if (answer == null) {
        throw new AssertionError("no answer to " + body);
      }
      if (answer.body().path("in_reply_to").asInt() == id) {
        answer.body().remove("in_reply_to");
        return answer.body();
      }
    }
  }

  /** Sends a request until nobody says that it is temporarily unavailable. */
  ObjectNode askUntilServed(String name, ObjectNode body) {
    return awaitValue(
        () -> ask(name, body), answer -> !Set.of(11, 13).contains(answer.path("code").asInt()));
  }

  private void carry(Envelope message) {
    if (message.destination().equals(CLIENT)) {
      answers.add(message);
      return;
    }
    Place place = places.get(message.destination());
    if (place == null || isLost.test(message)) {
      return;
    }
    try {
      place.input.execute(() -> deliver(place.node, message));
    } catch (RejectedExecutionException e) {
      // The node is being stopped.
    }
  }

  private static void deliver(Node node, Envelope message) {
    try {
      node.receive(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ends all nodes. */
  void close() throws InterruptedException {
    for (String name : List.copyOf(places.keySet())) {
      stop(name);
    }
  }

  /** Carries each line that is written. */
  private final class Splitter extends OutputStream {
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    @Override
    public void write(int b) throws IOException {
      if (b != '\n') {
        line.write(b);
        return;
      }
      try {
        carry(Envelope.parse(line.toString(StandardCharsets.UTF_8)));
      } catch (MalformedLineException e) {
        throw new IOException(e);
      }
      line.reset();
    }
  }
}
