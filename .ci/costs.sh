# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Measures where .ci/run spends its CPU time. Set `root` to the top of the checkout, and `scratch` to a temporary
# directory. A process that detaches from its parent, as the members of balsa-cluster do, is not counted.

costs=${scratch:?}/costs
export BALSA_TEST_CPU=$costs/tests
mkdir -p "$costs"
touch "$costs/stages" "$BALSA_TEST_CPU"

say() { printf '\n== %d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

# Prepares TestCpuListener, which must be compiled by now.
install_test_listener() {
  local listener=$costs/listener package=dev/balsa/raft/ci
  mkdir -p "$listener/META-INF/services" "$listener/$package"
  cp "${root:?}/raft-core/target/test-classes/$package/TestCpuListener.class" "$listener/$package"
  echo dev.balsa.raft.ci.TestCpuListener >"$listener/META-INF/services/org.junit.platform.launcher.TestExecutionListener"
}

# measure_tests COMMAND...: records the CPU time of each test class that it runs. pom.xml and .ci/compatibility read the variable.
measure_tests() { BALSA_TEST_LISTENER=$costs/listener "$@"; }

report_costs() {
  printf '\n%7s %7s  %s\n' 'CPU s' 'wall s' stage
  awk -v wall="$SECONDS" '
    { cpu = $1 + $2; total += cpu; printf "%7d %7d  ", cpu, $3; sub(/^[0-9]+ [0-9]+ [0-9]+ /, ""); print }
    END { printf "%7d %7d  in all; some stages run side by side\n", total, wall }
  ' "$costs/stages"
  printf '\n%7s  %s\n' 'CPU s' 'the 20 costliest test classes, with the processes that they start'
  awk '{ millis[$2] += $1 } END { for (class in millis) printf "%7d  %s\n", millis[class] / 1000, class }' "$BALSA_TEST_CPU" |
    sort -rn | sed -n 1,20p
}
