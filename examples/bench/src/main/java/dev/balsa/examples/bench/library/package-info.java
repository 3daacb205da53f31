// SPDX-License-Identifier: Apache-2.0
/** Benchmark of three processes that run the library with or without a service. */
package dev.balsa.examples.bench.library;
