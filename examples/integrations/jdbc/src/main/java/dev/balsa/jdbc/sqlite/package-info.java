// SPDX-License-Identifier: Apache-2.0
/** The dialect of SQLite, with its WAL, its strict mode and its imports. */
package dev.balsa.jdbc.sqlite;
