// SPDX-License-Identifier: Apache-2.0
/** Pure functions that choose hosts for replicas by their zones and their load. Not API. */
package dev.balsa.raft.placement;
