// SPDX-License-Identifier: Apache-2.0
/** Finds mistakes in a machine's SQL migrations. Not exported. */
package dev.balsa.raft.service.migration;
