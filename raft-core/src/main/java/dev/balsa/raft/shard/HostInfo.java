// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * One host of a sharded cluster.
 *
 * <p><b>Threads.</b> Immutable.
 *
 * @param id its member id
 * @param address where it listens for its peers
 * @param clientAddress where it serves clients, if it has {@linkplain Shards.Builder#clientAddress
 *     stated} that
 * @param replicas how many shards are on it or moving to it
 * @param isDraining whether it takes no new replicas
 * @param isReachable whether the host that answered is connected to it
 */
@NullMarked
public record HostInfo(
    long id,
    String address,
    Optional<String> clientAddress,
    int replicas,
    boolean isDraining,
    boolean isReachable) {}
