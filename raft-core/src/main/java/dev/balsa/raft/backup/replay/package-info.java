// SPDX-License-Identifier: Apache-2.0
/** What the host, the typed machines and the server share to replay a log over a backup. */
package dev.balsa.raft.backup.replay;
