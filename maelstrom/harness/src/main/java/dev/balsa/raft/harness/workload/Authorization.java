// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.harness.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * Changes of permissions and passwords are linearizable at every member. One user's permission for
 * each key is a register (1 if granted), and so is another user's password (a number, never
 * reused). A read, a login or a token is accepted exactly if it matches the register.
 */
@NullMarked
final class Authorization implements Workload {
  /** Keys are replaced after so many requests each: short histories are checked far faster. */
  private static final int REQUESTS_PER_KEY = 150;

  private static final String PASSWORD = "password";

  private static final class Registers implements Model<JsonNode, ObjectNode, ObjectNode> {
    @Override
    public JsonNode initial() {
      return IntNode.valueOf(0);
    }

    @Override
    public Object key(ObjectNode request) {
      return request.get("key");
    }

    @Override
    public boolean isReadOnly(ObjectNode request) {
      return isCheck(request);
    }

    @Override
    public Step<JsonNode, ObjectNode> step(JsonNode state, ObjectNode request) {
      ObjectNode answer = Json.body(request.get("type").asText() + "_ok");
      return isCheck(request)
          ? new Step<>(state, answer.put("accepted", state.equals(request.get("value"))))
          : new Step<>(request.get("value"), answer);
    }
  }

  private final int keys;

  /** The passwords for which there is a token. */
  private final List<Integer> tokens = new ArrayList<>(List.of(0));

  private int lastPassword;
  private long requests;
  private volatile String progress = "";

  Authorization(Settings settings) {
    this.keys = settings.keys();
  }

  private static boolean isCheck(ObjectNode request) {
    return !request.get("type").asText().startsWith("set-");
  }

  @Override
  public ObjectNode setup(List<String> nodes) {
    return Json.body("enable-auth");
  }

  @Override
  public ObjectNode next(RandomGenerator random) {
    long generation = requests++ / ((long) keys * REQUESTS_PER_KEY);
    String key = Long.toString(generation * keys + random.nextInt(keys));
    // The first two are rare because they hash a password.
    int kind = random.nextInt(50);
    if (kind == 0) {
      return request("set-password", PASSWORD, ++lastPassword);
    } else if (kind < 3) {
      return request("login", PASSWORD, Math.max(0, lastPassword - random.nextInt(2)));
    } else if (kind < 10) {
      int recent = Math.max(0, tokens.size() - 1 - random.nextInt(2));
      return request("use-token", PASSWORD, tokens.get(recent));
    }
    return kind < 30
        ? request("set-permission", key, random.nextInt(2))
        : request("use-permission", key, 1);
  }

  private static ObjectNode request(String type, String key, int value) {
    return Json.body(type).put("key", key).put("value", value);
  }

  @Override
  public void onAnswer(ObjectNode request, ObjectNode answer) {
    int password = request.get("value").asInt();
    if (request.get("type").asText().equals("login")
        && answer.get("accepted").asBoolean()
        && !tokens.contains(password)) {
      tokens.add(password);
    }
  }

  @Override
  public boolean isReadOnly(ObjectNode request) {
    return isCheck(request);
  }

  @Override
  public Findings check(History<ObjectNode, ObjectNode> history) {
    return LinearizableKeyValue.check(new Registers(), history, text -> progress = text);
  }

  @Override
  public String progress() {
    return progress;
  }
}
