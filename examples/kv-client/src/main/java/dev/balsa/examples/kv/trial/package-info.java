// SPDX-License-Identifier: Apache-2.0
/** For those who start members on one machine to try them: tests, benchmarks, the harness. */
package dev.balsa.examples.kv.trial;
