// SPDX-License-Identifier: Apache-2.0
/** Stops a query that is abandoned or too large. Shared by Balsa's modules, and not API. */
package dev.balsa.raft.query;
