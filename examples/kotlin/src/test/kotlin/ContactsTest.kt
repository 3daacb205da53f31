// SPDX-License-Identifier: Apache-2.0
package example

import dev.balsa.raft.simulator.Chance
import dev.balsa.raft.simulator.Simulation
import dev.balsa.raft.simulator.kit.TestMachine
import dev.balsa.remote.RemoteClient
import dev.balsa.server.BalsaServer
import java.nio.file.Path
import java.util.Optional
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertSame
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.io.TempDir

class ContactsTest {
  private val zoe = Contact("zoe@example.com", Optional.empty())
  private val nothing = Found(Optional.empty())

  @Test
  fun everyCommandSurvivesARestart() {
    TestMachine.startWithTwin(PROTOCOL.commands(), ::Contacts).failOnWarnings().use { machine ->
      machine.apply(Put("max", zoe))
      machine.apply(Clear)
      machine.apply(Put("zoe", zoe))
      machine.apply(Put("amy", zoe))
      machine.apply(Remove("amy"))
      machine.restart()
      assertEquals(
        listOf(nothing, Found(Optional.of(zoe)), nothing),
        machine.read { listOf("max", "zoe", "amy").map(it::find) },
      )
    }
  }

  @Test
  fun survivesFaults() {
    Simulation.of(::Contacts, PROTOCOL.commands(), ::anyCommand)
      .query { it.find("name-0") }
      .failOnWarnings()
      .seeds(2)
      .check()
  }

  private fun anyCommand(chance: Chance): Command {
    val name = "name-${chance.below(5)}"
    return when (chance.below(10)) {
      0 -> Clear
      1, 2 -> Remove(name)
      else -> Put(name, zoe.copy(phone = Optional.of("${chance.below(100)}")))
    }
  }

  @Test
  fun objectsCrossTheNetwork(@TempDir directory: Path) {
    val settings =
      mapOf(
        "id" to 1,
        "data-dir" to directory,
        "members" to "1=127.0.0.1:0",
        "remote.bind" to "127.0.0.1:0",
        "wal.segment-bytes" to "1MB",
      )
    BalsaServer.of(PROTOCOL, Contacts(), Contacts::find).start(settings).use { server ->
      RemoteClient.builder(server.remoteAddress()).build(PROTOCOL).use { client ->
        client.execute(Put("zoe", zoe)).get()
        assertEquals(Found(Optional.of(zoe)), client.query("zoe").get())
        assertSame(Unit, client.execute(Clear).get().value())
        assertEquals(nothing, client.query("zoe").get())
      }
    }
  }
}
