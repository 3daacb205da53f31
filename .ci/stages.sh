# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Runs the stages of .ci/run, and collects their failures, so that one run shows all of them. .ci/self-check tests this file.
# Set `root` to the top of the checkout, and `scratch` to a temporary directory. The script must end with `conclude`.

# shellcheck source=costs.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/costs.sh"

# Files, because stages also run in subshells and in the background.
failures=${scratch:?}/failures failed_tests=$scratch/failed-tests started=$scratch/started
touch "$failures" "$failed_tests" "$started"

record_failure() { printf '%s\n' "$1" >>"$failures"; }

strictly() { (set -e && "$@"); }

# stage NAME COMMAND...: announces the command, runs it, and records its time and any failure. Always returns 0, and sets
# stage_result to the command's status. Never call it in a condition or before || or &&, where bash ignores "set -e" inside
# the command.
stage() {
  say "$1"
  set +e
  # A subshell, because "time" also counts the shell's other children that end meanwhile.
  (
    TIMEFORMAT="%0U %0S %0R $1"
    { time strictly "${@:2}" 2>&3 3>&-; } 3>&2 2>>"$costs/stages"
  )
  stage_result=$?
  set -e
  [ "$stage_result" -eq 0 ] || record_failure "stage failed with status $stage_result: $1"
}

# required_stage NAME COMMAND...: a stage without which no later one can run.
required_stage() {
  stage "$@"
  [ "$stage_result" -eq 0 ] || exit "$stage_result"
}

# keep_going MAVEN_COMMAND...: runs the tests of all modules even if some fail, and then fails.
#
# --fail-at-end alone would skip the modules that depend on one with a failed test or too little coverage. The two properties
# prevent that, but Maven then exits with 0, so its output decides. A crashed test JVM still fails its module; the modules
# that Maven skips for that are listed.
keep_going() {
  local log result=0
  local problem='^\[(ERROR|WARNING)\] (There (are test failures|was a timeout|was an error)|Coverage checks have not been met)'
  local detail='^\[ERROR\] Failed to execute goal|^\[WARNING\] Rule violated|^\[INFO\] .* SKIPPED$'
  log=$(mktemp "$scratch/maven.XXXXXX")
  "$@" --fail-at-end -Dmaven.test.failure.ignore -Djacoco.haltOnFailure=false 2>&1 | tee "$log" || result=$?
  if grep -aqE "$problem" "$log"; then result=1; fi
  if [ "$result" -ne 0 ]; then
    {
      grep -aE "$detail" "$log" || true
      sed -n '/^\[ERROR\] Crashed tests:/{n;s/^\[ERROR\]/test JVM crashed in/p;}' "$log"
    } | cut -c1-200 >>"$failed_tests"
    # Now, because a later stage may delete the reports.
    list_failed_tests >>"$failed_tests"
  fi
  return "$result"
}

# on_reports COMMAND...: runs the command on the XML reports of this run.
on_reports() { (cd "${root:?}" && find . -path '*/target/*-reports/TEST-*.xml' -newer "$started" -exec "$@" {} +); }

# Prints one line for each failed test.
list_failed_tests() {
  # shellcheck disable=SC2016 # Perl's variables
  on_reports perl -0777 -ne '
    my ($module) = $ARGV =~ m{^\./(.*?)/?target/};
    while (/<testcase name="([^"]*)" classname="([^"]*)"[^>]*>\s*<(?:failure|error)\b/g) {
      print "test failed in $module: $2 $1\n";
    }'
}

# Fails unless tests ran, and none failed or was skipped: a skipped test is one whose program is missing, or that somebody
# switched off. Tests that need Windows are counted separately; .ci/windows runs them.
check_reports() {
  local counts tests failed skipped windows
  # shellcheck disable=SC2016 # awk's variables
  counts=$(on_reports cat | awk '
    function count(name) { return match($0, " " name "=\"[0-9]+\"") ? substr($0, RSTART + length(name) + 3) + 0 : 0 }
    /<testsuite / { tests += count("tests"); failed += count("failures") + count("errors"); skipped += count("skipped") }
    /^ *<skipped message="Disabled on operating system: Linux"/ { windows++ }
    END { print tests + 0, failed + 0, skipped + 0, windows + 0 }')
  read -r tests failed skipped windows <<<"$counts"
  echo "$tests tests, $failed failed, $skipped skipped, of which $windows need Windows"
  if [ "$skipped" -ne "$windows" ]; then
    on_reports grep -B1 '<skipped' | cut -c1-300 >&2
    return 1
  fi
  [ "$tests" -gt 0 ] && [ "$failed" -eq 0 ]
}

# conclude STATUS: lists all failures, and exits. The exit status is 0 only if STATUS is 0 and no stage has failed.
conclude() {
  local result=$1
  [ "$result" -ne 0 ] || [ ! -s "$failures" ] || result=1
  if [ "$result" -eq 0 ]; then
    say "green in $((SECONDS / 60)) min $((SECONDS % 60)) s"
    exit 0
  fi
  # Modules build in parallel, so Maven's own report of a failure can be far from the end of the output.
  find "$root" -path '*/target/*-reports/*.txt' ! -name '*-output.txt' -newer "$started" \
    -exec grep -h -A12 -E '^[^ ]+.* -- Time elapsed.*<<< (FAILURE|ERROR)' {} + | cut -c1-300 | head -n 100 || true
  say "failed after $((SECONDS / 60)) min $((SECONDS % 60)) s"
  list_failed_tests >>"$failed_tests" || true
  awk '!seen[$0]++' "$failed_tests" "$failures"
  [ "$1" -eq 0 ] || echo "The run ended early with status $1, so its later stages did not run."
  echo "What each test class printed is in MODULE/target/*-reports/CLASS-output.txt."
  exit "$result"
}
