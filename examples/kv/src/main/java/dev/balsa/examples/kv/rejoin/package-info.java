// SPDX-License-Identifier: Apache-2.0
/**
 * Commands that call a running cluster as a client: {@code balsa-kv rejoin}, which replaces a
 * member whose data directory is lost, and {@code balsa-kv feature-level}.
 */
package dev.balsa.examples.kv.rejoin;
