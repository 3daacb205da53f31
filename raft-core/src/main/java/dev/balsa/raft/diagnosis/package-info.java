// SPDX-License-Identifier: Apache-2.0
/** Whether a member is ready to serve, for a probe. */
package dev.balsa.raft.diagnosis;
