# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Maven for the CI scripts, and temporary repositories, so that they leave what the user has installed as it is.
# Set `root` to the top of the checkout first.

cache=$HOME/.m2/repository
trial_release=${root:?}/target/trial-release

# A download that breaks off is retried.
maven() {
  mvn -B -Dstyle.color=never -Daether.connector.http.retryHandler.count=5 -Dmaven.wagon.http.retryHandler.count=5 "$@"
}

# from_pom ELEMENT: its first value in the root POM.
from_pom() { sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p" "$root/pom.xml" | head -n 1; }

require_trial_release() {
  [ -d "$trial_release/dev/balsa" ] || { echo "nothing is deployed in $trial_release; run .ci/release first" >&2 && exit 1; }
}

# use_trial_release POM: makes that project resolve Balsa from what .ci/release has deployed.
use_trial_release() {
  local pom
  pom=$(cat "$1")
  printf '%s<repositories><repository><id>trial</id><url><![CDATA[file:%s]]></url></repository></repositories></project>\n' \
    "${pom%</project>}" "$trial_release" >"$1"
}

# link_repository DIRECTORY: creates a repository that links to everything in the user's, except Balsa.
link_repository() {
  local entry link
  mkdir -p "$cache" "$1/dev/balsa"
  for entry in "$cache"/* "$cache"/dev/*; do
    link=$1/${entry#"$cache"/}
    if [ -e "$entry" ] && [ ! -e "$link" ]; then ln -s "$entry" "$link"; fi
  done
}

# maven_in DIRECTORY ARGUMENT...: runs Maven quietly with that repository.
maven_in() { MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" maven -q -Dmaven.repo.local="$1" "${@:2}"; }

# keep_downloads DIRECTORY: moves the downloads that no link covered to the user's repository.
keep_downloads() {
  local entry
  for entry in "$1"/*; do
    if [ ! -L "$entry" ] && [ "${entry##*/}" != dev ] && [ ! -e "$cache/${entry##*/}" ]; then mv "$entry" "$cache"; fi
  done
}
