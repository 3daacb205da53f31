// SPDX-License-Identifier: Apache-2.0
/** Replays a stopped member's log over a backup, without a host. */
package dev.balsa.raft.service.rewind;
