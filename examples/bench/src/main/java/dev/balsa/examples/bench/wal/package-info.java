// SPDX-License-Identifier: Apache-2.0
/** Raw writes and syncs, as the baseline of a log's latency. */
package dev.balsa.examples.bench.wal;
