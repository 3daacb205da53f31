// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.digest;

import org.jspecify.annotations.NullMarked;

/**
 * Marks a view for a state check that Balsa derives from the rows of a database. Unlike a view that
 * the application writes, it describes the same state alike in every release of the application.
 */
@NullMarked
public interface CanonicalRows {}
