// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.conformance;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.awaitValue;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthenticateResponse;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.ElectionGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LockGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.StatusResponse;
import dev.balsa.examples.kv.proto.WatchGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Does what the steps of a script say.
 *
 * <pre>
 * start 3 --flag=value ...    a cluster; must come first
 * stop 2                      stops a member
 * another                     a place for one more member, at peer-4
 * join 4                      starts it, when the cluster has been told
 * METHOD REQUEST              a call, answered by its first message or its error; the request is in Protobuf's text format
 * @2 METHOD REQUEST           the same to the second member; also @leader and @follower
 * hasleader METHOD REQUEST    the same by a client that would rather be told than wait when there is no leader
 * login NAME PASSWORD         asks for a token
 * as NAME METHOD REQUEST      a call with the token that this user was given last
 * until "WORDS" METHOD ...    calls again until the answer has these words
 * NAME: METHOD [REQUEST]      begins a call that goes on
 * NAME> REQUEST               sends on it
 * NAME?                       what comes next on it
 * NAME|                       nothing more is sent on it
 * NAME!                       breaks it off
 * </pre>
 *
 * In a request, {@code 3*[ab%]} stands for {@code ab0ab1ab2}.
 */
final class Session implements AutoCloseable {
  private static final Pattern STREAM = Pattern.compile("(\\w+)([:>?|!])\\s*(.*)");
  private static final Pattern UNTIL = Pattern.compile("until \"([^\"]*)\" (.*)");
  private static final Pattern REPEATED = Pattern.compile("(\\d+)\\*\\[([^\\]]*)\\]");
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final Map<String, MethodDescriptor<Message, Message>> METHODS =
      Stream.of(
              KVGrpc.getServiceDescriptor(),
              WatchGrpc.getServiceDescriptor(),
              LeaseGrpc.getServiceDescriptor(),
              ClusterGrpc.getServiceDescriptor(),
              MaintenanceGrpc.getServiceDescriptor(),
              AuthGrpc.getServiceDescriptor(),
              LockGrpc.getServiceDescriptor(),
              ElectionGrpc.getServiceDescriptor())
          .map(ServiceDescriptor::getMethods)
          .flatMap(methods -> methods.stream())
          .collect(Collectors.toMap(MethodDescriptor::getBareMethodName, Session::ofMessages));

  private final Subject.Factory subjects;
  private final Names names = new Names();
  private final Wording wording = new Wording(names);
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final Map<String, Call> calls = new HashMap<>();

  /** By the names of their users. */
  private final Map<String, String> tokens = new HashMap<>();

  private Subject subject;

  Session(Subject.Factory subjects) {
    this.subjects = subjects;
  }

  @SuppressWarnings("unchecked")
  private static MethodDescriptor<Message, Message> ofMessages(MethodDescriptor<?, ?> method) {
    return (MethodDescriptor<Message, Message>) method;
  }

  /** Does one step. Returns what is answered, null if nothing is. */
  String run(String step) {
    Matcher until = UNTIL.matcher(step);
    Matcher stream = STREAM.matcher(step);
    if (until.matches()) {
      return until(answer -> answer.contains(until.group(1)), until.group(2));
    }
    if (stream.matches()) {
      return stream(stream.group(1), stream.group(2).charAt(0), stream.group(3));
    }
    String[] words = step.split(" ");
    switch (words[0]) {
      case "start" -> start(Integer.parseInt(words[1]), List.of(words).subList(2, words.length));
      case "stop" -> subject.stop(Integer.parseInt(words[1]));
      case "another" -> {
        subject.another();
        names.nameAddress(subject.peerUrl(subject.size()), "peer-" + subject.size());
      }
      case "join" -> {
        subject.join(Integer.parseInt(words[1]));
        connect(Integer.parseInt(words[1]));
      }
      case "login" -> {
        return login(words[1], words.length == 2 ? "" : words[2]);
      }
      default -> {
        return answer(begin(step));
      }
    }
    return null;
  }

  private String login(String name, String password) {
    Object reply =
        begin("Authenticate name: \"%s\" password: \"%s\"".formatted(name, password)).next();
    if (reply instanceof AuthenticateResponse granted) {
      tokens.put(name, granted.getToken());
      return wording.of(granted.toBuilder().clearToken().build());
    }
    return wording.of((Status) reply);
  }

  private void start(int members, List<String> flags) {
    subject = subjects.start(members, flags);
    for (int member = 1; member <= members; member++) {
      connect(member);
    }
    // A member tells its name when it has started, and each hears of it in its own time.
    for (int member = 1; member <= members; member++) {
      until(this::namesAll, "@" + member + " MemberList");
    }
  }

  private void connect(int member) {
    String endpoint = subject.endpoint(member);
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(endpoint)
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    channels.add(channel);
    names.nameNumber(status(channel).getHeader().getMemberId(), "#member" + member);
    names.nameAddress(subject.peerUrl(member), "peer-" + member);
    names.nameAddress("http://" + endpoint, "client-" + member);
  }

  private static StatusResponse status(ManagedChannel channel) {
    return MaintenanceGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .status(StatusRequest.getDefaultInstance());
  }

  private ManagedChannel channelTo(String member) {
    if (Character.isDigit(member.charAt(0))) {
      return channels.get(Integer.parseInt(member) - 1);
    }
    boolean isLeader = member.equals("leader");
    return channels.stream()
        .filter(
            channel -> {
              StatusResponse status = status(channel);
              return isLeader == (status.getLeader() == status.getHeader().getMemberId());
            })
        .findFirst()
        .orElseThrow();
  }

  private boolean namesAll(String members) {
    return IntStream.rangeClosed(1, subject.size())
        .allMatch(member -> members.contains("name: \"member-" + member + '"'));
  }

  private String until(Predicate<String> isEnough, String step) {
    return awaitValue(() -> answer(begin(step)), isEnough);
  }

  private String stream(String name, char verb, String rest) {
    if (verb == ':') {
      calls.put(name, begin(rest));
      return null;
    }
    Call call = calls.get(name);
    switch (verb) {
      case '>' -> call.send(request(call.method(), rest));
      case '|' -> call.halfClose();
      case '!' -> call.cancel();
      default -> {
        return answer(call);
      }
    }
    return null;
  }

  private Call begin(String words) {
    String rest = words;
    String member = "1";
    if (rest.startsWith("@")) {
      member = rest.substring(1, rest.indexOf(' '));
      rest = rest.substring(rest.indexOf(' ') + 1);
    }
    Metadata headers = new Metadata();
    if (rest.startsWith("hasleader ")) {
      headers.put(HAS_LEADER, "true");
      rest = rest.substring("hasleader ".length());
    }
    if (rest.startsWith("as ")) {
      int name = "as ".length();
      int end = rest.indexOf(' ', name);
      headers.put(TOKEN, tokens.getOrDefault(rest.substring(name, end), "none"));
      rest = rest.substring(end + 1);
    }
    String[] parts = rest.split(" ", 2);
    MethodDescriptor<Message, Message> method = METHODS.get(parts[0]);
    if (method == null) {
      throw new IllegalArgumentException("no method is called " + parts[0]);
    }
    Call call = new Call(channelTo(member), method, headers);
    if (method.getType().clientSendsOneMessage()) {
      call.send(request(method, parts.length == 1 ? "" : parts[1]));
      call.halfClose();
    }
    return call;
  }

  private Message request(MethodDescriptor<Message, Message> method, String text) {
    Message.Builder request =
        ((PrototypeMarshaller<Message>) method.getRequestMarshaller())
            .getMessagePrototype()
            .newBuilderForType();
    try {
      TextFormat.merge(names.resolve(repeat(text)), request);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
    return request.build();
  }

  private static String repeat(String text) {
    return REPEATED
        .matcher(text)
        .replaceAll(
            repeated ->
                Matcher.quoteReplacement(
                    IntStream.range(0, Integer.parseInt(repeated.group(1)))
                        .mapToObj(i -> repeated.group(2).replace("%", Integer.toString(i)))
                        .collect(Collectors.joining())));
  }

  private String answer(Call call) {
    Object answer = call.next();
    if (answer == null) {
      return "(nothing)";
    }
    String words =
        answer instanceof Status status ? wording.of(status) : wording.of((Message) answer);
    return words.isEmpty() ? "{}" : words;
  }

  @Override
  public void close() {
    calls.values().forEach(Call::cancel);
    channels.forEach(ManagedChannel::shutdownNow);
    if (subject != null) {
      subject.close();
    }
  }
}
