// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.service.Rule;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The user's machine, the rules that it must keep, its queries, and where its warnings go.
 *
 * @param comparesAnswers whether the search also asks the twin each query. Only a test with derived
 *     values does, so that any other keeps its outcome
 * @param oldestVersion the lowest application version that is deployed; 0 if the test names none
 */
@NullMarked
public record MachineSpec<R, M extends TypedMachine<?, R>>(
    Supplier<M> machines,
    List<Rule<M>> rules,
    List<Draw.Generator<QueryDraw<M>>> queries,
    Warnings warnings,
    boolean comparesAnswers,
    int oldestVersion,
    @Nullable OldRelease<?, ?> older) {}
