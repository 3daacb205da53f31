// SPDX-License-Identifier: Apache-2.0
/** The state check: hashing a replica, gathering and comparing the hashes, and the schedule. */
package dev.balsa.raft.service.check;
