// SPDX-License-Identifier: Apache-2.0
/** Measures a large state on the heap. */
package dev.balsa.examples.bench.heap;
