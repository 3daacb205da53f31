// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** Accounts between which money is moved, and which are read all at once. */
public final class BankCheck {
  /**
   * What is asked for.
   *
   * @param from whose money is moved; null for a read
   * @param to who gets it
   * @param amount how much
   */
  public record Input(String from, String to, long amount) {
    /** Reads all accounts. */
    public static final Input READ = new Input(null, null, 0);

    boolean isRead() {
      return from == null;
    }

    /** By how much this changes an account. */
    private long change(String account) {
      return (account.equals(to) ? amount : 0) - (account.equals(from) ? amount : 0);
    }

    @Override
    public String toString() {
      return isRead() ? "read" : amount + " from " + from + " to " + to;
    }
  }

  private BankCheck() {}

  /**
   * What is wrong: a read of other accounts, of another total, or of debts, which nobody is
   * allowed; and at the end a balance that is not the sum of all transfers that succeeded and of
   * some that may have. If that cannot be decided, the list has an entry that says so.
   *
   * @param opening what each account had at first
   */
  public static List<String> check(
      Map<String, Long> opening, History<Input, Map<String, Long>> history) {
    List<String> all = new ArrayList<>();
    all.addAll(check(opening, history, all::add));
    return all;
  }

  /**
   * Like {@link #check(Map, History)}, but returns only violations. If no read follows the last
   * transfer, or too many transfers have an unknown outcome, the calling thread passes the reason
   * to {@code undecided}. An empty list then does not show that the history is valid.
   */
  public static List<String> check(
      Map<String, Long> opening,
      History<Input, Map<String, Long>> history,
      Consumer<String> undecided) {
    List<String> wrong = new ArrayList<>();
    BigInteger total = sum(opening);
    for (Operation<Input, Map<String, Long>> read : history) {
      if (!read.input().isRead() || read.outcome() != Outcome.OK) {
        continue;
      }
      Map<String, Long> balances = read.output();
      if (!balances.keySet().equals(opening.keySet()) || !sum(balances).equals(total)) {
        wrong.add("the total is " + total + ": " + read);
      } else if (balances.values().stream().anyMatch(balance -> balance < 0)) {
        wrong.add("there are no debts: " + read);
      }
    }
    // Whoever has lost money in a read would be told of again.
    if (wrong.isEmpty()) {
      for (String account : new TreeSet<>(opening.keySet())) {
        String prefix = "account " + account + ", changes: ";
        CounterCheck.checkLastReads(
                account(history, account, opening.get(account)),
                reason -> undecided.accept(prefix + reason))
            .forEach(one -> wrong.add(prefix + one));
      }
    }
    if (wrong.isEmpty()) {
      checkGroups(opening, history, wrong, undecided);
    }
    return wrong;
  }

  /** A transfer of unknown outcome has changed both of its accounts, or neither. */
  private static void checkGroups(
      Map<String, Long> opening,
      History<Input, Map<String, Long>> history,
      List<String> wrong,
      Consumer<String> undecided) {
    List<Input> uncertain = transfers(history, Outcome.UNKNOWN);
    Map<String, Long> certain = new TreeMap<>(opening);
    for (Input transfer : transfers(history, Outcome.OK)) {
      certain.merge(transfer.from(), -transfer.amount(), Long::sum);
      certain.merge(transfer.to(), transfer.amount(), Long::sum);
    }
    List<Operation<Input, Map<String, Long>>> finals = Finals.of(history, Input::isRead);
    for (Set<String> group : connectedAccounts(uncertain)) {
      List<String> accounts = List.copyOf(group);
      List<Input> within = uncertain.stream().filter(one -> group.contains(one.from())).toList();
      Map<Map<String, Long>, PossibleSums.Answer> answers = new HashMap<>();
      for (Operation<Input, Map<String, Long>> read : finals) {
        long[] changes =
            accounts.stream()
                .mapToLong(
                    one -> read.output().getOrDefault(one, 0L) - certain.getOrDefault(one, 0L))
                .toArray();
        if (LongStream.of(changes).sum() != 0) {
          long total = accounts.stream().mapToLong(one -> certain.getOrDefault(one, 0L)).sum();
          wrong.add("the total of accounts " + group + " is " + total + ": " + read);
          continue;
        }
        String choices = within.size() + " transfers of unknown outcome among accounts " + group;
        switch (answers.computeIfAbsent(
            read.output(), any -> TransferChoice.explains(accounts, within, changes))) {
          case YES -> {}
          case NO -> wrong.add("no choice of the " + choices + " explains " + read);
          case UNKNOWN ->
              undecided.accept(
                  "the checker cannot decide whether %s explain %s; use fewer accounts, or a shorter run"
                      .formatted(choices, read));
        }
      }
    }
  }

  private static List<Input> transfers(History<Input, Map<String, Long>> history, Outcome outcome) {
    return history.stream()
        .filter(one -> !one.input().isRead() && one.outcome() == outcome)
        .map(Operation::input)
        .toList();
  }

  /** The groups of accounts that these transfers connect. */
  private static Set<Set<String>> connectedAccounts(List<Input> transfers) {
    Map<String, Set<String>> groups = new TreeMap<>();
    for (Input transfer : transfers) {
      Set<String> group = new TreeSet<>();
      for (String account : List.of(transfer.from(), transfer.to())) {
        group.addAll(groups.getOrDefault(account, Set.of(account)));
      }
      group.forEach(account -> groups.put(account, group));
    }
    return new LinkedHashSet<>(groups.values());
  }

  private static BigInteger sum(Map<String, Long> balances) {
    return balances.values().stream()
        .map(BigInteger::valueOf)
        .reduce(BigInteger.ZERO, BigInteger::add);
  }

  /** What the history says of one account: how it changed since the beginning. */
  private static History<CounterCheck.Input, Long> account(
      History<Input, Map<String, Long>> history, String account, long first) {
    List<Operation<CounterCheck.Input, Long>> changes = new ArrayList<>();
    for (Operation<Input, Map<String, Long>> one : history) {
      Input input = one.input();
      changes.add(
          new Operation<>(
              one.id(),
              one.process(),
              input.isRead()
                  ? CounterCheck.Input.READ
                  : new CounterCheck.Input(input.change(account)),
              one.call(),
              one.end(),
              one.outcome(),
              one.output() == null ? null : one.output().get(account) - first));
    }
    return new History<>(changes);
  }
}
