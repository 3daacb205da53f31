// SPDX-License-Identifier: Apache-2.0
/** Measures a large SQLite database: its throughput, and writes beside work on all of it. */
package dev.balsa.examples.bench.grown;
