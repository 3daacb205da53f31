// SPDX-License-Identifier: Apache-2.0
/** The wires, and the transport that members have on them: frames are the real codec's. */
package dev.balsa.raft.simulator.network;
