// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Previews.EMOJI;
import static dev.balsa.raft.service.Previews.HALF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.MalformedInputException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unpaired surrogates in a state, and what accompanies the exception of a state's codec. */
class StateStringsTest {
  record Texts(Set<String> set, Map<String, Optional<String>> map, URI uri) {}

  record Note(String title, @Since(2) String added) {}

  record Notes(List<Note> notes) {}

  private static <S> StateHolder<S> holder(int level, Codec<S> codec, S state) {
    StateHolder<S> holder = new StateHolder<>(codec, state);
    holder.control.apply(new Operation.Level(level));
    return holder;
  }

  private static <S> S restoredAtLevelEight(Codec<S> codec, S state) throws IOException {
    StateHolder<S> fresh = new StateHolder<>(codec, null);
    fresh.restore(new ByteArrayInputStream(holder(8, codec, state).bytes()));
    return fresh.state;
  }

  private static String hexOf(Snapshot view) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    view.writeTo(out);
    return HexFormat.of().formatHex(out.toByteArray());
  }

  private static Snapshot stateOf(int level, String text) {
    var snapshot = (TypedStateMachine.WithSessions) holder(level, Codec.STRING, text).snapshot();
    return snapshot.stateAlone();
  }

  /** All strings of up to four chars from those at the edges of the encoding. */
  private static List<String> edgeCases() {
    List<String> texts = new ArrayList<>(List.of(""));
    for (int i = 0; texts.get(i).length() < 4; i++) {
      for (char unit : "?\uD7FF\uD800\uDBFF\uDC00\uDFFF\uFFFD".toCharArray()) {
        texts.add(texts.get(i) + unit);
      }
    }
    return texts;
  }

  @Test
  void anyStringIsRestoredAndHasItsOwnHash() throws IOException {
    Set<String> hashes = new HashSet<>();
    for (String text : edgeCases()) {
      assertThat(restoredAtLevelEight(Codec.STRING, text)).isEqualTo(text);
      hashes.add(hexOf(holder(8, Codec.STRING, text).checks.derivedState()));
    }
    assertThat(hashes).hasSameSizeAs(edgeCases());
  }

  @Test
  void keysStayDistinctAlsoInsideAUsersCodec() throws IOException {
    Codec<Texts> derived = Codec.of(Texts.class);
    Codec<Texts> wrapped =
        Codec.of(
            (value, out) -> Codec.BYTES.write(derived.encode(value), out),
            in -> derived.decode(Codec.BYTES.read(in)));
    Texts texts =
        new Texts(
            new HashSet<>(edgeCases()),
            Map.of(HALF, Optional.of(HALF), "a?", Optional.empty()),
            URI.create(HALF));
    assertThat(restoredAtLevelEight(derived, texts)).isEqualTo(texts);
    assertThat(restoredAtLevelEight(wrapped, texts)).isEqualTo(texts);
  }

  @Test
  void restoreStateCanDecodeWhatTheCodecHasEncoded() throws IOException {
    class Late extends TypedStateMachine<String, String, byte[]> {
      String text = "";

      Late() {
        super(Codec.STRING, Codec.STRING, Codec.BYTES);
      }

      @Override
      protected String apply(String command, long index) {
        return command;
      }

      @Override
      protected byte[] state() {
        return Codec.STRING.encode(text);
      }

      @Override
      protected void restoreState(byte[] state) {
        try {
          text = Codec.STRING.decode(state);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    Codec<String> wrapping =
        Codec.of((value, out) -> Codec.BYTES.write(Codec.STRING.encode(value), out), in -> "");
    Late machine = new Late();
    machine.restore(new ByteArrayInputStream(holder(8, wrapping, HALF).bytes()));
    assertThat(machine.text).isEqualTo(HALF);
  }

  @Test
  void validTextKeepsItsBytesAndASurrogateTakesThree() throws IOException {
    assertThat(hexOf(stateOf(8, EMOJI + "\uFFFD")))
        .isEqualTo(hexOf(stateOf(7, EMOJI + "\uFFFD")))
        .isEqualTo("00000007f09f9880efbfbd");
    assertThat(hexOf(stateOf(8, EMOJI + HALF))).isEqualTo("00000008f09f988061eda0bd");
  }

  @Test
  void theLevelAtTheSnapshotsIndexCountsAndNotThatWhileItIsWritten() {
    StateHolder<String> holder = holder(7, Codec.STRING, HALF);
    List<Snapshot> views = List.of(holder.snapshot(), holder.checks.derivedState());
    holder.control.apply(new Operation.Level(8));
    for (Snapshot view : views) {
      assertThatThrownBy(() -> hexOf(view))
          .isExactlyInstanceOf(IOException.class)
          .hasMessage("a string has an unpaired surrogate");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"7 eda0bd", "8 eda041", "8 4141ed", "8 ff4141"})
  void malformedBytesAreStillRefused(String levelAndBytes) throws IOException {
    byte[] bytes = holder(levelAndBytes.charAt(0) - '0', Codec.STRING, "abc").bytes();
    byte[] malformed = HexFormat.of().parseHex(levelAndBytes.substring(2));
    System.arraycopy(malformed, 0, bytes, bytes.length - 3, 3);
    assertThatThrownBy(
            () -> new StateHolder<>(Codec.STRING, "").restore(new ByteArrayInputStream(bytes)))
        .isInstanceOf(MalformedInputException.class);
  }

  @Test
  void encodeAndDecodeRefuseOneAfterASnapshotOnTheSameThread() throws IOException {
    restoredAtLevelEight(Codec.STRING, HALF);
    assertThatThrownBy(() -> Codec.STRING.encode(HALF))
        .isExactlyInstanceOf(IllegalArgumentException.class)
        .hasMessage("the value cannot be encoded: a string has an unpaired surrogate")
        .hasNoSuppressedExceptions();
    assertThatThrownBy(() -> Codec.STRING.decode(HexFormat.of().parseHex("00000003eda0bd")))
        .isInstanceOf(MalformedInputException.class);
  }

  @Test
  void aUsersCanonicalStateHoldsOneFromLevelEight() throws Exception {
    class CheckedPreviews extends Previews implements Checked {
      @Override
      public Snapshot canonicalState() {
        return out -> Codec.STRING.write(HALF, new DataOutputStream(out));
      }
    }
    CheckedPreviews machine = new CheckedPreviews();
    List<Callable<CheckControl.View>> sources = new ArrayList<>();
    machine.checks.observe(
        new CheckControl.Observer() {
          @Override
          public void onCheck(long id, long index, Callable<CheckControl.View> source) {
            sources.add(source);
          }

          @Override
          public void releaseView() {}
        });
    Log log = new Log(machine);
    log.apply(new Operation.Check(1));
    Snapshot before = sources.get(0).call().state();
    log.apply(new Operation.Level(8));
    assertThatThrownBy(() -> hexOf(before)).hasMessageContaining("surrogate");
    assertThat(hexOf(sources.get(0).call().state())).isEqualTo("0000000461eda0bd");
  }

  @Test
  void anImportIntoADatabaseReadsOne(@TempDir Path directory) throws IOException {
    List<String> imported = new ArrayList<>();
    Total.Durable database =
        new Total.Importing(directory.resolve("db")) {
          @Override
          protected void importDatabase(DataInputStream state, Map<byte[], byte[]> rows, long index)
              throws IOException {
            imported.add(Codec.STRING.read(state));
            byte[] total = Codec.LONG.encode(0L);
            super.importDatabase(new DataInputStream(new ByteArrayInputStream(total)), rows, index);
          }
        };
    database.open(null);
    database.importSnapshot(new ByteArrayInputStream(holder(8, Codec.STRING, HALF).bytes()), 5);
    assertThat(imported).containsExactly(HALF);
  }

  private static UnencodableState markOf(StateHolder<?> holder) {
    return UnencodableState.in(catchThrowable(holder::bytes));
  }

  @Test
  void thePathReachesAComponentThatWasAddedLater() {
    StateHolder<Notes> holder =
        holder(8, Codec.of(Notes.class), new Notes(List.of(new Note("a", null))));
    holder.control.appliedVersion = 2;
    assertThatThrownBy(holder::bytes)
        .hasMessage("Note.added is null; use Optional for a value that may be absent");
    assertThat(markOf(holder)).hasMessageStartingWith("Notes.notes.added makes its codec throw");
  }

  @Test
  void aUsersExceptionIsMarkedOnceAndNotBlamedOnOneThatWasCaught() {
    RuntimeException own = new IllegalStateException("a client's text");
    Codec<Notes> derived = Codec.of(Notes.class);
    Codec<Notes> codec =
        Codec.of(
            (value, out) -> {
              assertThatThrownBy(() -> derived.encode(value)).hasMessageContaining("surrogate");
              throw own;
            },
            derived::read);
    StateHolder<Notes> holder = holder(7, codec, new Notes(List.of(new Note(HALF, ""))));
    assertThatThrownBy(holder::bytes).isSameAs(own);
    assertThat(markOf(holder))
        .hasMessage("the state makes its codec throw java.lang.IllegalStateException")
        .matches(mark -> mark.remedy == UnencodableState.Remedy.NONE);
    assertThat(own.getSuppressed()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"byte", "array", "flush"})
  void aFailureOfTheDiskIsNotBlamedOnTheCodec(String call) {
    Codec<String> codec =
        Codec.of(
            (value, out) -> {
              for (int i = 0; i < 100_000; i++) {
                if (call.equals("array")) {
                  out.write(new byte[100]);
                } else {
                  out.write(i);
                }
                if (call.equals("flush")) {
                  out.flush();
                }
              }
            },
            Codec.STRING::read);
    OutputStream disk =
        new OutputStream() {
          private int room = 1_000;

          @Override
          public void write(int value) throws IOException {
            if (room-- == 0) {
              throw new IOException("No space left on device");
            }
          }
        };
    assertThatThrownBy(() -> holder(8, codec, "").snapshot().writeTo(disk))
        .hasMessage("No space left on device")
        .hasNoSuppressedExceptions();
  }
}
