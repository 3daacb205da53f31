// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.Sleep;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.trace.TraceEvent;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Derives the marks at which faults can be aimed from all that the simulator observes: the cores'
 * traces, the hosts' listeners and its own trace. A new kind of event is a mark without further
 * code.
 */
@NullMarked
public final class Triggers {
  /** Called from within the host. */
  public interface Listener {
    /**
     * A member has reached a mark.
     *
     * @param count how often it has been reached in this run, this time included
     * @param replica null if the mark belongs to no group
     */
    void on(String mark, long count, long member, @Nullable Watch replica);
  }

  private final Marks marks;
  private final List<Listener> listeners = new ArrayList<>();

  Triggers(Marks marks, Trace trace) {
    this.marks = marks;
    trace.observe(this::onNote);
  }

  /** Reports marks to the listener until the result is run. */
  public Runnable listen(Listener listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  private void reach(String mark, long member, @Nullable Watch replica) {
    if (!listeners.isEmpty()) {
      long count = marks.countTarget(mark);
      listeners.forEach(listener -> listener.on(mark, count, member, replica));
    }
  }

  private void onNote(String what, long member, Object detail) {
    if (member == 0 || listeners.isEmpty()) {
      return;
    }
    if (detail instanceof Trace.InGroup sent) {
      Message message = sent.message();
      reach(what + " " + message.getClass().getSimpleName() + kindOf(message), member, null);
    } else {
      reach(detail instanceof Trace.Marked marked ? marked.mark() : what, member, null);
    }
  }

  private static String kindOf(Message message) {
    if (message instanceof Sleep sleep) {
      return " " + sleep.kind();
    } else if (message instanceof LogCheck check) {
      return " " + check.kind();
    }
    return message instanceof Replacement replacement ? " " + replacement.kind() : "";
  }

  /** Makes each callback of a host's listener a mark. */
  NodeListener listenerOf(long member, Program delegate) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          String detail =
              arguments != null && arguments[0] instanceof RepairStatus repair
                  ? " " + repair.kind() + " " + repair.phase()
                  : "";
          reach(method.getName() + detail, member, null);
          try {
            return method.invoke(delegate, arguments);
          } catch (InvocationTargetException e) {
            if (method.getName().startsWith("onLeader") && arguments != null) {
              delegate.onLeaderCallbackFailed(
                  method.getName(), (Long) arguments[0], e.getTargetException());
            }
            throw e.getTargetException();
          }
        };
    Class<?>[] types = {NodeListener.class};
    return (NodeListener) Proxy.newProxyInstance(types[0].getClassLoader(), types, handler);
  }

  /** The watch's view is still that of before the event. */
  void onTrace(long member, Watch watch, TraceEvent event) {
    if (listeners.isEmpty() || event instanceof TraceEvent.Ticked) {
      return;
    }
    NodeView view = watch.view();
    String mark = Marks.of(view, event);
    if (event instanceof TraceEvent.Committed now) {
      mark = committed(watch, now.index());
    } else if (event instanceof TraceEvent.Configured now) {
      mark = change(view.membership(), now.membership()) + " is appended";
    } else if (event instanceof TraceEvent.Started started && started.lastIndex() == 0) {
      mark = "a replica starts empty";
    } else if (event instanceof TraceEvent.Appended && view.lastIndex() == 0) {
      mark = "an empty log gets an entry";
    }
    reach(mark == null ? event.getClass().getSimpleName() : mark, member, watch);
  }

  private static String change(Membership from, Membership to) {
    if (from.featureLevel() != to.featureLevel()) {
      return "a feature level";
    } else if (!from.leaseReads().equals(to.leaseReads())) {
      return "a lease setting";
    }
    return to.isJoint() ? "a joint configuration" : "a configuration";
  }

  private static @Nullable String committed(Watch watch, long commit) {
    Membership membership = watch.view().membership();
    String mark = null;
    for (long index = watch.view().commit() + 1; index <= commit; index++) {
      if (index == membership.id().index()) {
        return membership.isJoint() ? "a joint configuration commits" : "a configuration commits";
      }
      // The version and kind bytes of docs/6-internals/session-format.md. An untyped command may
      // look the same, which only adds a mark.
      Entry entry = watch.observed().submitted().entry(index);
      if (entry != null && entry.data().length > 1 && entry.data()[0] == 1) {
        mark = "a typed entry of kind " + entry.data()[1] + " commits";
      }
    }
    return watch.group() == Shards.CATALOG_GROUP ? "a catalog entry commits" : mark;
  }
}
