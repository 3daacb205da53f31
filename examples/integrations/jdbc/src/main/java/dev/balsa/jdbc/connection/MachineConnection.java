// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import java.lang.reflect.Method;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A machine's Connection, with its DataSource and metadata. Their state ends with each call, so
 * nothing that one call sets can affect a later one on some members only. Not part of the API.
 */
@NullMarked
public final class MachineConnection {
  private final Backend backend;
  private final Transaction transaction;
  private final AtomicBoolean hasProxyAsked;
  private final Connection connection;

  /** Does not call the backend yet. */
  public MachineConnection(Backend backend) {
    this(backend, /* isShared= */ true, new AtomicBoolean());
  }

  private MachineConnection(Backend backend, boolean isShared, AtomicBoolean hasProxyAsked) {
    this.hasProxyAsked = hasProxyAsked;
    this.backend = backend;
    this.transaction = new Transaction(backend, isShared, hasProxyAsked);
    this.connection = Proxies.of(backend, Connection.class, this::onConnection);
  }

  private Connection openInCall() throws SQLException {
    MachineConnection own = new MachineConnection(backend, /* isShared= */ false, hasProxyAsked);
    own.transaction.refuseJdbiOnLazyProxy();
    return own.connection;
  }

  /** Always the same object. */
  public Connection connection() {
    return connection;
  }

  /**
   * Creates a DataSource. In a call, each of its connections has its own transaction: otherwise the
   * commit of an inner transaction would hide the outer one's writes from its rollback.
   */
  public DataSource newDataSource() {
    return Proxies.of(
        backend,
        DataSource.class,
        (method, arguments) ->
            switch (method.getName()) {
              case "getConnection" -> backend.isInCall() ? openInCall() : connection;
              case "getLoginTimeout" -> 0;
              case "getLogWriter", "setLogWriter", "setLoginTimeout" -> null;
              default -> throw Proxies.unsupported(method);
            });
  }

  private @Nullable Object onConnection(Method method, Object[] arguments) throws SQLException {
    if (method.getName().endsWith("Statement")) {
      backend.requireStack();
    }
    String schema = backend.isH2() ? "PUBLIC" : null;
    return switch (method.getName()) {
      case "createStatement" ->
          new MachineStatement(backend, connection, transaction, null, null).as(Statement.class);
      case "prepareStatement" ->
          new MachineStatement(
                  backend,
                  connection,
                  transaction,
                  (String) arguments[0],
                  MachineStatement.keysIn(arguments))
              .as(PreparedStatement.class);
      case "getAutoCommit",
          "setAutoCommit",
          "commit",
          "rollback",
          "setSavepoint",
          "releaseSavepoint" ->
          backend.hasTransactions()
              ? onTransaction(method, arguments)
              : withoutTransactions(method, arguments);
      case "setSchema", "setCatalog" ->
          requireNoChange(method, arguments[0] == null || arguments[0].equals(schema));
      case "close",
          "beginRequest",
          "endRequest",
          "setClientInfo",
          "setHoldability",
          "setNetworkTimeout",
          "setReadOnly",
          "setTransactionIsolation" ->
          null;
      case "isClosed", "isReadOnly" -> false;
      case "isValid" -> true;
      case "getCatalog" -> null;
      case "getSchema" -> schema;
      case "getNetworkTimeout" -> 0;
      case "getHoldability" -> ResultSet.CLOSE_CURSORS_AT_COMMIT;
      case "getTransactionIsolation" -> Connection.TRANSACTION_SERIALIZABLE;
      case "createBlob" -> SetterValues.newLargeObject(backend, Blob.class);
      case "createClob" -> SetterValues.newLargeObject(backend, Clob.class);
      case "nativeSQL" -> arguments[0];
      case "getMetaData" ->
          Proxies.of(backend, DatabaseMetaData.class, (asked, _) -> metadata(asked));
      default -> throw Proxies.unsupported(method);
    };
  }

  private @Nullable Object onTransaction(Method method, Object[] arguments) throws SQLException {
    String name = method.getName();
    if (name.equals("getAutoCommit")) {
      return transaction.isAutoCommit();
    } else if (name.equals("setAutoCommit")) {
      transaction.setAutoCommit((Boolean) arguments[0]);
    } else if (name.equals("commit")) {
      transaction.commit();
    } else if (name.equals("rollback") && arguments.length == 0) {
      transaction.rollBack();
    } else {
      // An undo repeats the earlier writes of the batch, and batches differ between members.
      throw backend.refuse(LibraryRefusals.SAVEPOINT);
    }
    return null;
  }

  /** Outside a call, and below level 6. Results store these refusals, so their texts must stay. */
  private @Nullable Object withoutTransactions(Method method, Object[] arguments)
      throws SQLException {
    backend.warnOnce(
        "transactions of SQL libraries need feature level 6. Until then, commit and rollback reject their command, and JDBI's useTransaction undoes nothing; upgrade all members, and run 'balsa-admin raise-level'");
    return switch (method.getName()) {
      case "getAutoCommit" -> transaction.isAutoCommitBelowLevelSix();
      case "setAutoCommit" -> {
        requireNoChange(method, arguments[0].equals(false));
        transaction.leaveOffBelowLevelSix();
        yield null;
      }
      // A caller that ignored a failed rollback would keep writes that it meant to undo.
      default ->
          throw backend.refuse(
              "Balsa's connection cannot %s, because each command is atomic already; remove the transaction, and throw a RejectedException to undo the command"
                  .formatted(method.getName()));
    };
  }

  private static @Nullable Object requireNoChange(Method setter, boolean changesNothing)
      throws SQLException {
    if (!changesNothing) {
      throw Proxies.unsupported(setter);
    }
    return null;
  }

  private SQLException refuseCatalog(Method method) {
    String reason =
        "Balsa's connection does not support DatabaseMetaData.%s, because the catalog can differ between members; name the tables and columns in the code"
            .formatted(method.getName());
    // A library may ask once per process, so a refusal that it swallows must not affect the result.
    if (backend.hasTransactions()) {
      return Proxies.unsupported(reason);
    }
    backend.warnOnce(
        "below feature level 6, a request for table metadata rejects its command. A library that asks only once makes the members differ after a restart; run 'balsa-admin raise-level', or call withoutTableColumnMetaDataAccess() on each SimpleJdbcInsert");
    return backend.refuse(reason);
  }

  /**
   * The driver's own answers hold paths and versions, which differ between members. Libraries
   * remember these answers, so they must not depend on the feature level either.
   */
  private Object metadata(Method method) throws SQLException {
    if (method.getReturnType() == ResultSet.class) {
      throw refuseCatalog(method);
    }
    boolean isH2 = backend.isH2();
    return switch (method.getName()) {
      case "getConnection" -> connection;
      case "getURL" -> isH2 ? "jdbc:h2:balsa" : "jdbc:sqlite:balsa";
      case "getDatabaseProductName" -> isH2 ? "H2" : "SQLite";
      case "getDatabaseProductVersion" -> isH2 ? "2.0" : "3.0";
      case "getDatabaseMajorVersion" -> isH2 ? 2 : 3;
      case "getDriverName" -> "Balsa";
      case "getDriverVersion" -> "1.0";
      case "getDriverMajorVersion" -> 1;
      case "getJDBCMajorVersion" -> 4;
      case "getDatabaseMinorVersion", "getDriverMinorVersion", "getJDBCMinorVersion" -> 0;
      case "getUserName" -> "";
      case "getIdentifierQuoteString" -> "\"";
      case "getDefaultTransactionIsolation" -> Connection.TRANSACTION_SERIALIZABLE;
      case "storesUpperCaseIdentifiers" -> isH2;
      case "storesMixedCaseIdentifiers" -> !isH2;
      case "supportsBatchUpdates", "supportsGetGeneratedKeys" -> true;
      case "isReadOnly",
          "storesLowerCaseIdentifiers",
          "supportsMultipleResultSets",
          "supportsNamedParameters",
          "supportsSavepoints",
          "supportsStoredProcedures",
          "supportsTransactions" ->
          false;
      default -> throw Proxies.unsupported(method);
    };
  }
}
