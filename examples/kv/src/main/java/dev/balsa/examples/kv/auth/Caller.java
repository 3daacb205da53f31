// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

/**
 * Who asks for something.
 *
 * @param name the user's name
 * @param since the revision of the {@linkplain Accounts accounts} at which that user's password was
 *     set: another one of the same name, or one who has to know another password by now, is
 *     somebody else
 */
public record Caller(String name, long since) {}
