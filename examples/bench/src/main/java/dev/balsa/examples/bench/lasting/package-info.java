// SPDX-License-Identifier: Apache-2.0
/** Exactly-once commands at a steady rate, through several times to live. */
package dev.balsa.examples.bench.lasting;
