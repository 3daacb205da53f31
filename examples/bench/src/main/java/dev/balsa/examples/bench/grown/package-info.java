// SPDX-License-Identifier: Apache-2.0
/** Measures how long writes wait beside work on a whole, large SQLite database. */
package dev.balsa.examples.bench.grown;
