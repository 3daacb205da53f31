// SPDX-License-Identifier: Apache-2.0
/** Finds a service's problems in its hosts' reports, and names the next step for each. */
package dev.balsa.raft.diagnosis;
