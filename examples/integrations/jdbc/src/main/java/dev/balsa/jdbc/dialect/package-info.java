// SPDX-License-Identifier: Apache-2.0
/**
 * What both databases share: the {@code Dialect} that each implements, SQL text, and the schema.
 */
package dev.balsa.jdbc.dialect;
