// SPDX-License-Identifier: Apache-2.0

/**
 * Users, their roles and what those may do.
 *
 * <p>All of it is state like the keys are, changed by commands of the log. A member knows a user by
 * a token that it can check by itself, since all members sign with the same key.
 */
package dev.balsa.examples.kv.auth;
