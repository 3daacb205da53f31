// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.wire;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.MembershipChange.Step;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.netty.proto.Wire;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Converts forwarded membership changes and their answers to and from Protobuf. */
@NullMarked
final class ChangeMessages {
  private static final int MAX_STEPS = 4_096;

  private static final int ADD_VOTER = 1;
  private static final int ADD_LEARNER = 2;
  private static final int PROMOTE = 3;
  private static final int DEMOTE = 4;
  private static final int REMOVE = 5;
  private static final int UPDATE_CONTEXT = 6;
  private static final int SET_PRIORITY = 7;

  private ChangeMessages() {}

  static Wire.ChangeMembership write(ChangeMembership message) {
    MembershipChange change = message.change();
    Wire.ChangeMembership.Builder out =
        Wire.ChangeMembership.newBuilder()
            .setBootEpoch(message.request().bootEpoch())
            .setSequence(message.request().sequence())
            .setExplicitLeave(change.explicitLeave());
    change.steps().forEach(step -> out.addSteps(write(step)));
    if (change.expected() != null) {
      out.setExpects(true)
          .setExpectedTerm(change.expected().term())
          .setExpectedIndex(change.expected().index());
    }
    return out.build();
  }

  private static Wire.ChangeStep.Builder write(Step step) {
    Wire.ChangeStep.Builder out = Wire.ChangeStep.newBuilder().setId(step.id());
    return switch (step) {
      case MembershipChange.AddVoter add -> write(add.member(), out).setKind(ADD_VOTER);
      case MembershipChange.AddLearner add -> write(add.member(), out).setKind(ADD_LEARNER);
      case MembershipChange.Promote _ -> out.setKind(PROMOTE);
      case MembershipChange.Demote _ -> out.setKind(DEMOTE);
      case MembershipChange.Remove _ -> out.setKind(REMOVE);
      case MembershipChange.UpdateContext update ->
          out.setKind(UPDATE_CONTEXT).setContext(update.context());
      case MembershipChange.SetPriority set ->
          out.setKind(SET_PRIORITY).setPriority(set.priority());
    };
  }

  private static Wire.ChangeStep.Builder write(Member member, Wire.ChangeStep.Builder out) {
    return out.setIncarnation(member.memberId().incarnation())
        .setWitness(member.witness())
        .setPriority(member.priority())
        .setAutoPromote(member.autoPromote())
        .setContext(member.context());
  }

  static Wire.ChangeMembershipResponse write(ChangeMembershipResponse message) {
    Wire.ChangeMembershipResponse.Builder out =
        Wire.ChangeMembershipResponse.newBuilder()
            .setBootEpoch(message.request().bootEpoch())
            .setSequence(message.request().sequence());
    Membership membership = message.membership();
    if (membership != null) {
      out.setMembershipTerm(membership.id().term())
          .setMembershipIndex(membership.id().index())
          .setMembership(UnsafeByteOperations.unsafeWrap(MembershipCodec.encode(membership)));
    } else if (message.unknown() != null) {
      out.setUnknown(message.unknown());
    } else if (message.refusal() != null) {
      out.setRefusal(EnvelopeWriter.of(message.refusal()));
    }
    return out.build();
  }

  static ChangeMembership read(Route route, long term, Wire.ChangeMembership in)
      throws MalformedMessageException {
    if (in.getStepsCount() > MAX_STEPS) {
      throw new MalformedMessageException(
          in.getStepsCount() + " steps in one membership change; at most " + MAX_STEPS);
    }
    List<Step> steps = new ArrayList<>();
    for (Wire.ChangeStep step : in.getStepsList()) {
      steps.add(read(step));
    }
    MembershipChange change =
        new MembershipChange(
            steps,
            in.getExpects() ? new EntryId(in.getExpectedTerm(), in.getExpectedIndex()) : null,
            in.getExplicitLeave());
    return new ChangeMembership(
        route, term, new RequestId(in.getBootEpoch(), in.getSequence()), change);
  }

  private static Step read(Wire.ChangeStep in) throws MalformedMessageException {
    return switch (in.getKind()) {
      case ADD_VOTER -> new MembershipChange.AddVoter(member(in));
      case ADD_LEARNER -> new MembershipChange.AddLearner(member(in));
      case PROMOTE -> new MembershipChange.Promote(in.getId());
      case DEMOTE -> new MembershipChange.Demote(in.getId());
      case REMOVE -> new MembershipChange.Remove(in.getId());
      case UPDATE_CONTEXT -> new MembershipChange.UpdateContext(in.getId(), in.getContext());
      case SET_PRIORITY -> new MembershipChange.SetPriority(in.getId(), in.getPriority());
      default -> throw new MalformedMessageException("a membership step of kind " + in.getKind());
    };
  }

  private static Member member(Wire.ChangeStep in) {
    return new Member(
        new MemberId(in.getId(), in.getIncarnation()),
        in.getWitness(),
        in.getPriority(),
        in.getAutoPromote(),
        in.getContext());
  }

  static ChangeMembershipResponse read(Route route, long term, Wire.ChangeMembershipResponse in) {
    EntryId id = new EntryId(in.getMembershipTerm(), in.getMembershipIndex());
    return new ChangeMembershipResponse(
        route,
        term,
        new RequestId(in.getBootEpoch(), in.getSequence()),
        in.hasMembership() ? MembershipCodec.decode(id, in.getMembership().toByteArray()) : null,
        in.hasRefusal() ? EnvelopeReader.of(in.getRefusal()) : null,
        in.hasUnknown() ? in.getUnknown() : null);
  }
}
