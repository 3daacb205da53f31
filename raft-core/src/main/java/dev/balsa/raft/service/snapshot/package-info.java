// SPDX-License-Identifier: Apache-2.0
/** How derived codecs treat the state of a snapshot. Exported only to the simulator. */
package dev.balsa.raft.service.snapshot;
