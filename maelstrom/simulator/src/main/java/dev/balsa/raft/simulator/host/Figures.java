// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import org.jspecify.annotations.NullMarked;

/** What a workload's clients achieved, and in how many terms a member led. */
@NullMarked
public record Figures(long acknowledged, long reads, long refused, long unknown, long leaders) {}
