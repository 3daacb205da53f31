// SPDX-License-Identifier: Apache-2.0
/** The dialect of H2, with its dumps and its strict mode. */
package dev.balsa.jdbc.h2;
