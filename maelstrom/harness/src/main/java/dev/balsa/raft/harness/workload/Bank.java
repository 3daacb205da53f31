// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.workload.BankCheck;
import dev.balsa.raft.harness.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** Money is moved between accounts, and none is made or lost. */
final class Bank implements Workload {
  private static final long BALANCE = 20;

  private final int accounts;

  Bank(int keys) {
    this.accounts = Math.max(2, keys);
  }

  private ArrayNode accounts() {
    ArrayNode names = Json.array();
    for (int i = 0; i < accounts; i++) {
      names.add(Integer.toString(i));
    }
    return names;
  }

  @Override
  public ObjectNode setup(List<String> nodes) {
    return Json.body("open").put("balance", BALANCE).set("accounts", accounts());
  }

  @Override
  public ObjectNode next(RandomGenerator random) {
    if (random.nextBoolean()) {
      return finalRead();
    }
    int from = random.nextInt(accounts);
    int to = (from + random.nextInt(1, accounts)) % accounts;
    return Json.body("transfer")
        .put("from", Integer.toString(from))
        .put("to", Integer.toString(to))
        .put("amount", random.nextInt(1, 6));
  }

  @Override
  public boolean isReadOnly(ObjectNode request) {
    return request.get("type").asText().equals("balances");
  }

  @Override
  public ObjectNode finalRead() {
    return Json.body("balances").set("accounts", accounts());
  }

  @Override
  public Findings check(History<ObjectNode, ObjectNode> history) {
    Map<String, Long> opening = new TreeMap<>();
    accounts().forEach(account -> opening.put(account.asText(), BALANCE));
    List<String> undecided = new ArrayList<>();
    List<String> wrong =
        BankCheck.check(
            opening, Translation.of(history, this::input, Bank::balances), undecided::add);
    return Findings.ofSums(history, wrong, undecided);
  }

  private BankCheck.Input input(ObjectNode request) {
    return isReadOnly(request)
        ? BankCheck.Input.READ
        : new BankCheck.Input(
            request.get("from").asText(),
            request.get("to").asText(),
            request.get("amount").asLong());
  }

  private static Map<String, Long> balances(ObjectNode request, ObjectNode answer) {
    if (!answer.has("balances")) {
      return null; // a transfer
    }
    Map<String, Long> balances = new TreeMap<>();
    answer
        .get("balances")
        .properties()
        .forEach(one -> balances.put(one.getKey(), one.getValue().asLong()));
    return balances;
  }
}
