// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import org.jspecify.annotations.NullMarked;

/**
 * One run of an event, until the cluster was whole again.
 *
 * @param from its first step in the {@link Timeline}
 * @param to the step after its last
 * @param leaderlessMillis from the leader's failure until the next leader was ready; NaN if the
 *     event is no failure
 */
@NullMarked
record Window(Event event, int from, int to, double leaderlessMillis) {}
