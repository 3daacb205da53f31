// SPDX-License-Identifier: Apache-2.0
/** Internal: how builds of a service are identified, and refused. */
package dev.balsa.raft.release;
