// SPDX-License-Identifier: Apache-2.0
/** The command-line tool {@code balsa-admin}. */
package dev.balsa.admin;
