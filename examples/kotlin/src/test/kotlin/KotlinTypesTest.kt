// SPDX-License-Identifier: Apache-2.0
package example

import dev.balsa.raft.service.Codec
import dev.balsa.raft.service.RejectedException
import dev.balsa.raft.service.TypedStateMachine
import dev.balsa.raft.simulator.kit.TestMachine
import java.util.concurrent.CompletionException
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertSame
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.assertThrows

/** What examples/kotlin/README.md says about Kotlin's types. */
class KotlinTypesTest {
  data class Plain(val text: String)

  @JvmRecord data class Note(val text: String?)

  /** Puts a null into its result or its state when a command says so. */
  class Notes : TypedStateMachine<Note, Note, Note>(NOTE, NOTE, NOTE) {
    var note = Note("")

    override fun apply(command: Note, index: Long): Note {
      note = Note(command.text.takeUnless { it == "null state" })
      return Note(command.text.takeUnless { it == "null result" })
    }

    override fun state() = note

    override fun restoreState(state: Note) {
      note = state
    }
  }

  @Test
  fun dataClassNeedsJvmRecord() {
    assertFails<IllegalArgumentException>("needs @JvmRecord") { Codec.of(Plain::class.java) }
  }

  @Test
  fun dataObjectNeedsAMapping() {
    assertFails<IllegalArgumentException>("Mapping.of(Clear.class") { Codec.of(Command::class.java) }
    val codec = Codec.of(Command::class.java, singleton(Clear))
    assertSame(Clear, codec.decode(codec.encode(Clear)))
  }

  @Test
  fun unitNeedsAMapping() {
    assertFails<IllegalArgumentException>("Mapping.of(Unit.class") { Codec.of(Unit::class.java) }
    val codec = Codec.of(Unit::class.java, singleton(Unit))
    assertEquals(1, codec.encode(Unit).size)
    assertSame(Unit, codec.decode(codec.encode(Unit)))
  }

  @Test
  fun nullableStringFailsAtTheFirstNull() {
    val codec = Codec.of(Note::class.java)
    assertEquals(Note("text"), codec.decode(codec.encode(Note("text"))))
    assertFails<IllegalArgumentException>(IS_NULL) { codec.encode(Note(null)) }
  }

  @Test
  fun nullInACommandFailsTheCall() {
    startNotes().use { machine ->
      assertFails<RejectedException>("INVALID_COMMAND: the value cannot be encoded: $IS_NULL") {
        machine.apply(Note(null))
      }
      assertEquals(Note(""), machine.read { it.note })
    }
  }

  @Test
  fun nullInAResultFailsTheRetry() {
    startNotes().use { machine ->
      machine.applyOnce("key", Note("null result"))
      val retry = assertThrows<RejectedException> { machine.applyOnce("key", Note("null result")) }
      assertEquals(RejectedException.Reason.RESULT_UNREADABLE, retry.reason())
      assertEquals(Note("null result"), machine.read { it.note })
    }
  }

  @Test
  fun nullInTheStateFailsSnapshotsUntilItIsGone() {
    startNotes().use { machine ->
      machine.apply(Note("null state"))
      assertFails<CompletionException>(IS_NULL) { machine.snapshot() }
      machine.apply(Note("text"))
      machine.snapshot()
    }
  }

  private fun startNotes() = TestMachine.start(NOTE, ::Notes)

  private inline fun <reified T : Throwable> assertFails(text: String, action: () -> Unit) {
    val messages = generateSequence<Throwable>(assertThrows<T>(action)) { it.cause }.joinToString()
    assertTrue(text in messages, messages)
  }

  private companion object {
    val NOTE: Codec<Note> = Codec.of(Note::class.java)
    const val IS_NULL = "Note.text is null; use Optional for a value that may be absent"
  }
}
