// SPDX-License-Identifier: Apache-2.0
/**
 * How Balsa's own tests wait in real time. This package needs Awaitility, which users of the test
 * jar may not have, so the jar's other classes must not depend on it.
 */
package dev.balsa.raft.waiting;
