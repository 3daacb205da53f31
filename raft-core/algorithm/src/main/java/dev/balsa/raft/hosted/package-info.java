// SPDX-License-Identifier: Apache-2.0
/** The inputs of the core that only Balsa's own host uses. */
package dev.balsa.raft.hosted;
