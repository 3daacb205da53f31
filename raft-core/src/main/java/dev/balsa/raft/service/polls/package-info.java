// SPDX-License-Identifier: Apache-2.0
/** What the leader of a typed group asks its members, and records in the log: time and settings. */
package dev.balsa.raft.service.polls;
