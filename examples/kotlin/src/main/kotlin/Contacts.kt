// SPDX-License-Identifier: Apache-2.0
package example

import dev.balsa.raft.service.Codec
import dev.balsa.raft.service.Mapping
import dev.balsa.raft.service.TypedStateMachine
import dev.balsa.remote.Protocol
import dev.balsa.server.BalsaServer
import java.util.Optional

sealed interface Command

@JvmRecord data class Put(val name: String, val contact: Contact) : Command

@JvmRecord data class Remove(val name: String) : Command

data object Clear : Command

@JvmRecord data class Contact(val email: String, val phone: Optional<String>)

@JvmRecord data class State(val contacts: Map<String, Contact>)

@JvmRecord data class Found(val contact: Optional<Contact>)

/** Stores an object as one byte. */
fun <T : Any> singleton(value: T): Mapping<T> =
  Mapping.of(value.javaClass, Boolean::class.java, { true }, { value })

val PROTOCOL: Protocol<Command, Unit, String, Found> =
  Protocol.of(
    Command::class.java, Unit::class.java, String::class.java, Found::class.java,
    singleton(Clear), singleton(Unit),
  )

/** An address book. A query is a name. */
class Contacts :
  TypedStateMachine<Command, Unit, State>(
    PROTOCOL.commands(), PROTOCOL.results(), Codec.of(State::class.java),
  ) {
  private var contacts = mutableMapOf<String, Contact>()

  override fun apply(command: Command, index: Long) {
    when (command) {
      is Put -> contacts[command.name] = command.contact
      is Remove -> contacts.remove(command.name)
      Clear -> contacts.clear()
    }
  }

  fun find(name: String) = Found(Optional.ofNullable(contacts[name]))

  override fun state() = State(contacts.toMap())

  override fun restoreState(state: State) {
    contacts = state.contacts.toMutableMap()
  }
}

fun main(args: Array<String>) {
  BalsaServer.of(PROTOCOL, Contacts(), Contacts::find).run(*args)
}
