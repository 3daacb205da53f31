// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.process;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.network.Network;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/**
 * All nodes of a test, each a process of the same program, and what lies between them: whatever
 * they do, they can be asked and harmed.
 *
 * <p><b>Threads.</b> One at a time; clients and {@link #network()} are used by others.
 */
public abstract class Cluster {
  private final List<String> names;
  private final Map<String, NodeProcess> processes = new ConcurrentSkipListMap<>();
  private Client client;

  /** A cluster that does not run yet. */
  protected Cluster(List<String> names) {
    this.names = List.copyOf(names);
  }

  /** Starts one run of a node, with the data that it has. */
  protected abstract NodeProcess launch(String name) throws IOException;

  /** Waits until nodes that were just launched are there. */
  protected void awaitLaunched(List<String> launched) throws IOException, InterruptedException {}

  /** Starts all nodes at once, and waits until they can be asked. */
  public void start() throws IOException, InterruptedException {
    client = newClient("c0");
    restart(names);
  }

  /** A client of this name. */
  public abstract Client newClient(String name);

  /** What lies between the nodes. */
  public abstract Network network();

  /** The nodes' names. */
  public final List<String> names() {
    return names;
  }

  /** The nodes that were not killed. */
  public final List<String> running() {
    return List.copyOf(processes.keySet());
  }

  /** The runs of those nodes, by their names. Any thread. */
  protected final Map<String, NodeProcess> processes() {
    return processes;
  }

  /** Starts nodes that were killed, with the data they had. */
  public final void restart(List<String> killed) throws IOException, InterruptedException {
    for (String name : killed) {
      processes.put(name, launch(name));
    }
    awaitLaunched(killed);
  }

  /** Asks one node; null if it does not answer in time, or does not run. */
  public final ObjectNode ask(String name, ObjectNode body, long timeout, TimeUnit unit)
      throws InterruptedException {
    return processes.containsKey(name) ? client.ask(name, body, timeout, unit) : null;
  }

  /** Asks every node something that it must answer, before the test begins. */
  public final void askAll(ObjectNode body) throws IOException, InterruptedException {
    for (String name : names) {
      if (client.ask(name, body.deepCopy(), 10, TimeUnit.SECONDS) == null) {
        throw new IOException("node " + name + " did not answer " + body);
      }
    }
  }

  /** SIGKILL. */
  public void kill(String name) throws InterruptedException {
    processes.remove(name).kill();
  }

  /** SIGSTOP. */
  public final void pause(String name) throws IOException, InterruptedException {
    processes.get(name).signal("STOP");
  }

  /** SIGCONT. */
  public final void resume(String name) throws IOException, InterruptedException {
    processes.get(name).signal("CONT");
  }

  /** The nodes that ended by themselves or talked nonsense, and how. */
  public final Map<String, String> problems() {
    Map<String, String> problems = new TreeMap<>();
    processes.forEach(
        (name, process) -> {
          if (process.problem() != null) {
            problems.put(name, process.problem());
          }
        });
    return problems;
  }

  /** Adds to the results what the nodes report about themselves; nothing by default. */
  public void report(ObjectNode report) {}

  /** Ends all nodes. */
  public void stop() throws InterruptedException {
    for (NodeProcess process : processes.values()) {
      process.end();
    }
    processes.clear();
  }
}
