// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.util.List;

/** An application's data layer. Each method is one transaction of its SQL library. */
interface Bank {
  List<String> SCHEMA =
      List.of(
          "CREATE TABLE account (name VARCHAR PRIMARY KEY, cents BIGINT CONSTRAINT covered CHECK (cents >= 0))",
          "CREATE TABLE payment (id BIGINT PRIMARY KEY, payee VARCHAR)",
          "CREATE TABLE ids (sequence_name VARCHAR PRIMARY KEY, next_val BIGINT)",
          "INSERT INTO account VALUES ('ann', 100), ('bob', 0)");

  final class UnknownPayee extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** Debits Ann first, then credits the payee or throws, and then records the payment. */
  void pay(String payee, long cents);

  long balance(String name);
}
