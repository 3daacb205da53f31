// SPDX-License-Identifier: Apache-2.0
/** Internal: reads the PEM files of the transport and of the remote client. */
package dev.balsa.raft.tls.pem;
