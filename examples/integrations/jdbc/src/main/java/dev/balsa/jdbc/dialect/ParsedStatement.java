// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A statement with what its text shows.
 *
 * @param returnsChangedRows whether it has SQLite's RETURNING or H2's FINAL TABLE
 * @param hasConflictClause whether it may keep or discard more than itself when it fails
 * @param localInput a function or table in it that is not replicated, if any
 */
@NullMarked
public record ParsedStatement(
    SqlText text,
    boolean isWrite,
    boolean returnsChangedRows,
    boolean hasConflictClause,
    boolean usesClock,
    @Nullable String localInput) {}
