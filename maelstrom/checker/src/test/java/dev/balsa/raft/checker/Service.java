// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import dev.balsa.raft.checker.support.Recorder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;

/**
 * A correct service with clients that call it at the same time, each operation taking effect at
 * some moment between its call and its end: whatever it records is linearizable.
 */
final class Service<S, I, O> {
  /** What one client does at the moment. */
  private final class Client {
    private long process;
    private I input;
    private Recorder<I, O>.Call call;
    private boolean isApplied;
    private O output;
  }

  private final Model<S, I, O> model;
  private final Function<Random, I> inputs;
  private final Random random;
  private final Recorder<I, O> recorder = new Recorder<>();
  private final Map<Object, S> states = new HashMap<>();
  private final List<Client> clients = new ArrayList<>();
  private final List<Client> abandoned = new ArrayList<>();
  private int failedIn100;
  private int unknownIn100;
  private int wrongIn100;
  private long processes;
  private long now;

  Service(Model<S, I, O> model, Function<Random, I> inputs, Random random, int clients) {
    this.model = model;
    this.inputs = inputs;
    this.random = random;
    for (int i = 0; i < clients; i++) {
      Client client = new Client();
      client.process = processes++;
      this.clients.add(client);
    }
  }

  /** How often an operation fails, ends unknown, or is answered wrongly, in a hundred. */
  Service<S, I, O> odds(int failed, int unknown, int wrong) {
    this.failedIn100 = failed;
    this.unknownIn100 = unknown;
    this.wrongIn100 = wrong;
    return this;
  }

  History<I, O> run(int operations) {
    int called = 0;
    while (called < operations || clients.stream().anyMatch(client -> client.call != null)) {
      Client client = clients.get(random.nextInt(clients.size()));
      now += 1 + random.nextInt(1000);
      if (client.call == null) {
        if (called < operations) {
          called++;
          client.input = inputs.apply(random);
          client.call = recorder.call(client.process, now, client.input);
          client.isApplied = false;
        }
      } else if (!client.isApplied) {
        goOn(client);
      } else {
        client.call.ok(now, client.output);
        client.call = null;
      }
      if (!abandoned.isEmpty() && random.nextInt(8) == 0) {
        apply(abandoned.remove(random.nextInt(abandoned.size())));
      }
    }
    return recorder.history();
  }

  private void goOn(Client client) {
    int lot = random.nextInt(100);
    if (lot < failedIn100) {
      client.call.failed(now);
      client.call = null;
    } else if (lot < failedIn100 + unknownIn100) {
      giveUp(client);
    } else {
      apply(client);
      if (random.nextInt(100) < wrongIn100) {
        client.output = wrongAnswer(client.input);
      }
    }
  }

  /** The client is told nothing; the operation may be done at any time from now on. */
  private void giveUp(Client client) {
    client.call.unknown(now);
    client.call = null;
    client.process = processes++;
    Client ghost = new Client();
    ghost.input = client.input;
    abandoned.add(ghost);
  }

  private void apply(Client client) {
    Model.Step<S, O> step = model.step(state(client.input), client.input);
    states.put(model.key(client.input), step.state());
    client.output = step.output();
    client.isApplied = true;
  }

  private S state(I input) {
    Object key = model.key(input);
    return states.containsKey(key) ? states.get(key) : model.initial();
  }

  /** What would be right in another state, that of a few more operations. */
  private O wrongAnswer(I input) {
    S state = random.nextBoolean() ? model.initial() : state(input);
    for (int i = random.nextInt(3); i > 0; i--) {
      I other = inputs.apply(random);
      if (model.key(other).equals(model.key(input))) {
        state = model.step(state, other).state();
      }
    }
    return model.step(state, input).output();
  }
}
