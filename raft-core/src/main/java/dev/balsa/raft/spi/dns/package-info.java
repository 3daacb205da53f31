// SPDX-License-Identifier: Apache-2.0
/** Name resolution for transports and clients. */
package dev.balsa.raft.spi.dns;
