// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.nio.ByteBuffer;
import java.sql.Timestamp;
import java.util.List;
import java.util.TimeZone;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;

/** A copy has its own records and its own connection, and both decide its results. */
@Tag("slow")
@SuppressWarnings("SameNameButDifferent") // a copy keeps the names of its records
class EarlierRecordsTest {
  private static final String TABLE = "CREATE TABLE names (name VARCHAR PRIMARY KEY)";

  static final class Old extends JdbcMachine<Old.Command, Old.Receipt> {
    sealed interface Command {}

    record Add(String name) implements Command {
      Add {
        if (name.length() > 10) {
          throw new IllegalArgumentException("too long");
        }
      }
    }

    record Receipt(String text) {}

    DataSource source = replicatedDataSource();

    Old() {
      super(SqlDatabase.sqlite(), Codec.of(Command.class), Codec.of(Receipt.class), TABLE);
    }

    @Override
    protected Receipt apply(Command command, long index) {
      String name = ((Add) command).name();
      try {
        Object value = name.equals("date") ? new Timestamp(0) : name;
        JdbcClient.create(source).sql("INSERT INTO names VALUES (?)").param(value).update();
        if (name.equals("wrapped")) {
          throw RejectedException.of("wrapped", "by a library");
        }
      } catch (RejectedException e) {
        throw new IllegalStateException(e);
      }
      return new Receipt(" " + name + " ");
    }
  }

  static final class New extends JdbcMachine<New.Command, New.Receipt> {
    sealed interface Command {}

    record Add(String name) implements Command {
      Add {
        name = name.strip();
      }
    }

    @Since(2)
    record Clear() implements Command {}

    record Receipt(String text) {
      Receipt {
        text = text.strip();
        if (text.equals("refused")) {
          throw new IllegalArgumentException("no such receipt");
        }
      }
    }

    /** With {@code sharesSource}, the copy uses a data layer that was not frozen with it. */
    New(boolean sharesSource) {
      super(SqlDatabase.sqlite(), Codec.of(Command.class), Codec.of(Receipt.class), TABLE);
      Old copy = new Old();
      if (sharesSource) {
        copy.source = replicatedDataSource();
      }
      runUntil(2, copy);
    }

    New withJdbcDates() {
      allowJdbcDates();
      return this;
    }

    @Override
    protected Receipt apply(Command command, long index) {
      return new Receipt("new");
    }

    List<String> names() {
      return query("SELECT name FROM names ORDER BY name", row -> row.getString(1));
    }
  }

  private TestMachine<Object, Object, TypedMachine<Object, Object>> test;

  @SuppressWarnings("unchecked") // each machine decodes the log itself
  private static Supplier<TypedMachine<Object, Object>> release(Supplier<?> code) {
    return (Supplier<TypedMachine<Object, Object>>) code;
  }

  /** A client of both releases. */
  private static Codec<Object> bothCodecs() {
    return Codec.of(
        (command, out) -> {
          if (command instanceof Old.Command old) {
            Codec.of(Old.Command.class).write(old, out);
          } else {
            Codec.of(New.Command.class).write((New.Command) command, out);
          }
        },
        in -> Codec.of(New.Command.class).read(in));
  }

  @BeforeEach
  void deploy() {
    test = TestMachine.start(bothCodecs(), release(Old::new));
    test.apply(new Old.Add("first"));
    test.restart(release(() -> new New(false)));
  }

  @AfterEach
  void stop() {
    test.close();
  }

  private List<String> names() {
    return test.read(machine -> New.class.cast(machine).names());
  }

  @Test
  void theCopyGetsTheLoggedBytesAndItsResultIsStoredUnchanged() {
    assertThat(test.applyOnce("key", new Old.Add(" a")).value()).isEqualTo(new New.Receipt("a"));
    assertThat(names()).containsExactly(" a", "first");

    test.restart(release(Old::new));
    assertThat(test.applyOnce("key", new Old.Add(" a")).value()).isEqualTo(new Old.Receipt("  a "));
  }

  @Test
  void aResultThatTheNewRecordRefusesFailsOnlyItsCall() {
    assertThatThrownBy(() -> test.applyOnce("key", new Old.Add("refused")))
        .hasMessageContaining("RESULT_UNREADABLE");
    assertThat(names()).containsExactly("first", "refused");

    test.restart(release(Old::new));
    assertThat(test.applyOnce("key", new Old.Add("refused")).value())
        .isEqualTo(new Old.Receipt(" refused "));
  }

  @Test
  void aCommandThatTheCopyCannotDecodeWaitsForTheRaise() {
    New.Add tooLong = new New.Add("a name that only the new record takes");
    byte[] payload = Codec.of(New.Command.class).encode(tooLong);
    byte[] entry =
        ByteBuffer.allocate(2 + payload.length).put(new byte[] {1, 0}).put(payload).array();
    assertThatThrownBy(() -> test.apply(tooLong)).hasMessageContaining("VERSION_TOO_LOW");
    assertThatThrownBy(() -> test.node().propose(entry).getNow(null))
        .hasMessageContaining("VERSION_TOO_LOW");
    assertThatThrownBy(() -> test.apply(new New.Clear())).hasMessageContaining("VERSION_TOO_LOW");

    test.raiseVersion(2);
    assertThat(test.apply(tooLong)).isEqualTo(new New.Receipt("new"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theCopyDecidesOnDatesAndWrappedRejections(boolean sharesSource) {
    TimeZone own = TimeZone.getDefault();
    try {
      TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
      test.restart(release(() -> new New(sharesSource).withJdbcDates()));
    } finally {
      TimeZone.setDefault(own);
    }
    assertThatThrownBy(() -> test.apply(new Old.Add("date")))
        .hasMessageContaining("allowJdbcDates");
    assertThatThrownBy(() -> test.apply(new Old.Add("wrapped")))
        .isInstanceOf(RejectedException.class);
    assertThatThrownBy(() -> test.apply(new Old.Add("first")))
        .hasMessageContaining("CONSTRAINT_VIOLATED");
    assertThat(names()).containsExactly("first");
  }
}
