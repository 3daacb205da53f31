// SPDX-License-Identifier: Apache-2.0
/** Times the steps that move a whole shard: backups, restores, new replicas and copies. */
package dev.balsa.examples.bench.copy;
