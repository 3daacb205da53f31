// SPDX-License-Identifier: Apache-2.0
/** Which harm comes when; and the end of a run, when it is healed and all must serve again. */
package dev.balsa.raft.simulator.nemesis;
