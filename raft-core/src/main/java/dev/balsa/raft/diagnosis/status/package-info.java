// SPDX-License-Identifier: Apache-2.0
/** The hosts' reports, and the pure function from them to problems and next steps. */
package dev.balsa.raft.diagnosis.status;
