// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.remote.proto.Failure;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the host for one shard, and stays with it until it fails or names a leader. It belongs to
 * the client's loop.
 */
@NullMarked
final class ShardRoute {
  /** The source of a move can lead and yet redirect, so a failure suspends following the leader. */
  private static final Duration LEADER_PAUSE = Duration.ofSeconds(1);

  private final Hosts hosts;
  private final Set<String> tried = new HashSet<>();
  private List<String> replicas = List.of();
  private String current;
  private long followAfterNanos = System.nanoTime();

  ShardRoute(Hosts hosts) {
    this.hosts = hosts;
    this.current = hosts.known().get(0);
  }

  String current() {
    return current;
  }

  void onSuccess(String leader) {
    tried.clear();
    // Only over a working connection: this client may be unable to reach the leader.
    if (!leader.isEmpty() && System.nanoTime() - followAfterNanos >= 0 && hosts.probe(leader)) {
      current = leader;
    }
  }

  void onFailure(String address, Failure failure) {
    if (!address.equals(current)) {
      return; // another call has moved on already
    }
    followAfterNanos = System.nanoTime() + LEADER_PAUSE.toNanos();
    tried.add(address);
    if (failure.getHostsCount() > 0) {
      replicas = failure.getHostsList().stream().filter(hosts::isUsable).toList();
      if (tried.containsAll(replicas)) {
        replicas.forEach(tried::remove);
      }
    }
    List<String> candidates = Stream.concat(replicas.stream(), hosts.known().stream()).toList();
    if (tried.containsAll(candidates)) {
      tried.retainAll(Set.of(address));
    }
    current = candidates.stream().filter(host -> !tried.contains(host)).findFirst().orElse(address);
  }
}
