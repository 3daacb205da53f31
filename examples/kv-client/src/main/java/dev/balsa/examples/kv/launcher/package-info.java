// SPDX-License-Identifier: Apache-2.0
/**
 * Runs clusters of member processes on loopback, for end-to-end tests, benchmarks, the harness and
 * {@code balsa-cluster}. A member is any program with etcd's flags and API.
 */
package dev.balsa.examples.kv.launcher;
