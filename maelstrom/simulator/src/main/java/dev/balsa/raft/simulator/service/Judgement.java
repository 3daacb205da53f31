// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Verdict;

/**
 * Whether clients were told what they should have been.
 *
 * @param violation what is wrong; null if nothing
 * @param picture a page that shows it; null if there is none
 * @param isUndecided whether the history could not be checked within the budget
 * @param uncheckedRejections how many rejections clients got that the model does not predict
 */
public record Judgement(
    Verdict.Violation violation, String picture, boolean isUndecided, long uncheckedRejections) {
  /** Nothing is wrong. */
  public static final Judgement NONE = new Judgement(null, null, false, 0);
}
