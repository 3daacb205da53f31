// SPDX-License-Identifier: Apache-2.0
/** Each kind of harm in one step: a function that does it, and returns what makes it good. */
package dev.balsa.raft.simulator.fault;
