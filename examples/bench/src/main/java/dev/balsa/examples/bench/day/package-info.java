// SPDX-License-Identifier: Apache-2.0
/** What remote clients see during maintenance and failures. */
package dev.balsa.examples.bench.day;
