// SPDX-License-Identifier: Apache-2.0

/**
 * Histories of what clients asked and were told, and the search for an order in which a correct
 * service could have answered so.
 *
 * <p>A {@link dev.balsa.raft.checker.support.Recorder} writes a {@link
 * dev.balsa.raft.checker.History} down; a {@link dev.balsa.raft.checker.Model} says what a service
 * that does one thing at a time would answer; {@link dev.balsa.raft.checker.Linearizability}
 * compares the two. Where the order is known, because there is a log, {@link
 * dev.balsa.raft.checker.support.LogReplay} compares in linear time.
 *
 * <p>Nothing in here knows of Raft, reads a clock, starts a thread or touches a file.
 */
package dev.balsa.raft.checker;
