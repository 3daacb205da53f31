// SPDX-License-Identifier: Apache-2.0
/** Internal: what the host, the service layer and the remote port share to handle overload. */
package dev.balsa.raft.load;
