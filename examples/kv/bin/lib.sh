# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Shared by the scripts, in a checkout and in the unpacked archive, where this file is bin/lib.sh. Use it like this:
#
#   set -euo pipefail
#   self=...  # the script's path with symbolic links followed; copy the loop from balsa-kv
#   . "$(dirname -- "$self")/lib.sh"
#   balsa_build examples/kv examples/kv-client raft-core raft-storage-wal raft-transport-netty
#   balsa_exec -XX:+UseG1GC -- -cp "$(balsa_class_path examples/kv)" ...
#
# Sets:
#   BALSA_BIN       the directory of this file, balsa-kv and balsa-cluster
#   BALSA_ROOT      the top of the checkout or of the unpacked archive
#   BALSA_PACKAGED  non-empty in the archive, where the scripts build nothing and write nothing below BALSA_ROOT
#   BALSA_JAVA      the java command, from JAVA_HOME if that is set

case ${BASH_SOURCE[0]} in */*) BALSA_BIN=${BASH_SOURCE[0]%/*}/ ;; *) BALSA_BIN=. ;; esac
BALSA_BIN=$(CDPATH='' cd -P -- "$BALSA_BIN" && pwd -P)
if [ -f "$BALSA_BIN/../VERSION" ]; then
  BALSA_PACKAGED=yes BALSA_ROOT=${BALSA_BIN%/*}
else
  BALSA_PACKAGED='' BALSA_ROOT=${BALSA_BIN%/*/*/*}
fi
BALSA_ROOT=${BALSA_ROOT:-/}
BALSA_JAVA=${JAVA_HOME:+$JAVA_HOME/bin/}java
# Archives are made in another working directory.
case $BALSA_JAVA in [!/]*/*) JAVA_HOME=$PWD/$JAVA_HOME BALSA_JAVA=$PWD/$BALSA_JAVA ;; esac
# For a JVM that lives for seconds: most of what it would compile never runs again.
BALSA_SHORT_LIVED=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5)
# The options with which a user selects a collector other than G1, or takes charge of class-data sharing.
BALSA_OTHER_COLLECTOR='-XX:[+](Use(Serial|Parallel|Z|Shenandoah|Epsilon)GC|AggressiveHeap)'
BALSA_OWN_SHARING='-Xshare:(on|off|dump)|-XX:(AOT|SharedArchiveFile|SharedClassListFile|ArchiveClassesAtExit|DumpLoadedClassList)'
BALSA_OWN_SHARING+='|-XX:[+](AutoCreateSharedArchive|RecordDynamicDumpInfo)'

# balsa_die CODE MESSAGE...: says what is wrong and what helps, on stderr, and ends the script.
balsa_die() {
  local code=$1
  shift
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit "$code"
}

# balsa_version: the project's version.
balsa_version() {
  if [ -n "$BALSA_PACKAGED" ]; then
    cat -- "$BALSA_ROOT/VERSION"
  else
    sed -n 's|.*<version>\(.*\)</version>.*|\1|p' "$BALSA_ROOT/pom.xml" | head -n 1
  fi
}

# balsa_identify: the version, the preview and the commit. In a checkout they are what a build would put into the jars now; see
# record-release in pom.xml.
balsa_identify() {
  local preview commit jar line all=''
  if [ -n "$BALSA_PACKAGED" ]; then
    # A jar may have been replaced. Without unzip, only the archive's own release is known.
    for jar in "$BALSA_ROOT"/lib/*-"$(balsa_version)".jar; do
      line=$(unzip -p "$jar" META-INF/balsa-release.txt 2>/dev/null) || continue
      case " + $all + " in *" + $line + "*) ;; *) all=${all:+$all + }$line ;; esac
    done
    printf '%s\n' "${all:-$(<"$BALSA_ROOT/RELEASE")}"
    return
  fi
  preview=$(sed -n 's|.*<balsa.preview>\(.*\)</balsa.preview>.*|\1|p' "$BALSA_ROOT/pom.xml")
  commit=$(grep -E '^[0-9a-f]{12}' "$BALSA_ROOT/.mvn/commit.txt" 2>/dev/null) ||
    commit=$(git --git-dir="$BALSA_ROOT/.git" rev-parse HEAD 2>/dev/null) || commit=unknown
  printf '%s preview %s commit %.12s\n' "$(balsa_version)" "$preview" "$commit"
}

# balsa_inspect_java: sets BALSA_JAVA_FILE to the file that BALSA_JAVA leads to, and BALSA_JAVA_VERSION to its version, such
# as 25.0.3 or 1.8.0_392; empty if it reports none. Reading the runtime's release file saves starting a JVM.
balsa_inspect_java() {
  local java link line version=''
  java=$(command -v "$BALSA_JAVA")
  while [ -L "$java" ]; do
    link=$(readlink -- "$java")
    case $link in /*) java=$link ;; *) java=${java%/*}/$link ;; esac
  done
  if [ -r "${java%/*}/../release" ]; then
    while IFS= read -r line || [ -n "$line" ]; do
      case $line in JAVA_VERSION=\"*\") line=${line#*\"} version=${line%\"} ;; esac
    done <"${java%/*}/../release"
  fi
  [ -n "$version" ] || version=$("$BALSA_JAVA" -version 2>&1 </dev/null | sed -n 's/^[a-z]* version "\([^"]*\)".*/\1/p') || true
  BALSA_JAVA_FILE=$java BALSA_JAVA_VERSION=$version
}

# balsa_require_java: ends the script unless Java can run Balsa from here. The JVM's own errors name no remedy. Sets
# BALSA_JAVA_MAJOR, and BALSA_START to the options that a class-data archive is both made and used with.
balsa_require_java() {
  local kind=JDK remedy
  [ -z "$BALSA_PACKAGED" ] || kind=JRE
  remedy="install a $kind, 25 or newer, or point JAVA_HOME at one"
  command -v "$BALSA_JAVA" >/dev/null || balsa_die 1 "no java found${JAVA_HOME:+ in JAVA_HOME=$JAVA_HOME}; $remedy"
  balsa_inspect_java
  BALSA_JAVA_MAJOR=${BALSA_JAVA_VERSION%%[!0-9]*}
  [ "${BALSA_JAVA_MAJOR:=25}" -ge 25 ] ||
    balsa_die 1 "$(command -v "$BALSA_JAVA") is Java $BALSA_JAVA_VERSION, which is too old; $remedy"
  case $BALSA_ROOT in
    *:*) balsa_die 1 "a Java class path cannot contain ':'; move $BALSA_ROOT to a path without a colon" ;;
  esac
  # Netty's events for the flight recorder need a hundred classes that no archive takes.
  BALSA_START=(-Dio.netty.jfr.enabled=false)
  # Nothing is localized, and the log's date format would otherwise index a thousand locales.
  BALSA_START+=(-Djava.locale.providers=SPI)
  # Looking for Groovy would open every jar.
  BALSA_START+=(-Dpicocli.disable.closures=true)
  BALSA_START+=(--enable-native-access=ALL-UNNAMED)
}

# balsa_set_options WORDS: sets BALSA_OPTIONS to the user's options for the JVM's command line, and BALSA_CHOSEN to the text of
# all options that the JVM gets from the user: also those in its own variables, and in files of options.
balsa_set_options() {
  local words word kind IFS=$' \t\r\n'
  set -f
  # shellcheck disable=SC2206 # a list of words
  BALSA_OPTIONS=($1)
  IFS=$'\n'
  BALSA_CHOSEN=" ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} $1 ${_JAVA_OPTIONS:-} "
  # In this order, because each kind of file may name one of the later kinds.
  for kind in @ -XX:VMOptionsFile= -XX:Flags=; do
    case $BALSA_CHOSEN in *"$kind"*) ;; *) continue ;; esac
    # xargs splits quoted words as the JVM does.
    words=$(printf '%s\n' "${BALSA_CHOSEN//$'\r'/ }" | xargs printf '%s\n' 2>/dev/null) || true
    # Not a here-string, for which bash before 5.1 needs a writable directory.
    for word in $words; do
      [[ $word == "$kind"* && -f ${word#"$kind"} && -r ${word#"$kind"} ]] || continue
      word=$(LC_ALL=C sed 's/#.*//' <"${word#"$kind"}")
      [ "$kind" != -XX:Flags= ] || word=-XX:${word//[[:space:]]/ -XX:}
      BALSA_CHOSEN+="$word "
    done
  done
  set +f
}
balsa_set_options "${BALSA_JAVA_OPTS:-}"

# balsa_user_chose REGEX: whether one of the user's JVM options begins with a match.
balsa_user_chose() {
  local regex="[[:space:]\"']($1)"
  [[ $BALSA_CHOSEN =~ $regex ]]
}

# balsa_is_overridden OPTION: whether the user has set this option, or one that conflicts with it. Order cannot settle that:
# the JVM reads JAVA_TOOL_OPTIONS before its command line, and does not start with two collectors.
balsa_is_overridden() {
  local name=${1%%=*}
  case $1 in
    -XX:CompileCommand=* | -XX:+Unlock*) return 1 ;;
    -XX:+Use*GC) balsa_user_chose "-XX:[+]UseG1GC|$BALSA_OTHER_COLLECTOR|${1/+/-}" ;;
    -XX:+UseTransparentHugePages) balsa_user_chose '-XX:[+-]Use(TransparentHuge|Large)Pages' ;;
    -XX:TieredStopAtLevel=*) balsa_user_chose "$name=|-XX:-TieredCompilation|-XX:CompilationMode=" ;;
    -XX:MaxTenuringThreshold=*) balsa_user_chose '-XX:(Max|Initial)TenuringThreshold=' ;;
    -Xmx*) balsa_user_chose '-Xm[sx]|-XX:(Max|Min|Initial)(HeapSize|RAM)' ;;
    -Xmn*) balsa_user_chose '-Xmn|-XX:(Max)?New(Size|Ratio)=' ;;
    -Xlog:disable) balsa_user_chose '-Xlog|-verbose' ;;
    -Xlog:*) balsa_user_chose '-Xlog:[^:[:space:]]*(cds|aot|class.path)' ;;
    -XX:[+-]*) balsa_user_chose "-XX:[+-]${1#-XX:?}[^[:alnum:]]" ;;
    -XX:* | -D* | --sun-*) balsa_user_chose "$name=" ;;
    *) return 1 ;;
  esac
}

# balsa_count_cpus ROOT: sets BALSA_CPUS to the number of CPUs that a JVM started from here may use: the user's
# -XX:ActiveProcessorCount, or else the least of the affinity mask and the cgroups' quotas. ROOT is empty except in tests.
balsa_count_cpus() {
  local chosen='.*-XX:ActiveProcessorCount=([1-9][0-9]{0,5})' controllers path top quota period
  if [[ $BALSA_CHOSEN =~ $chosen ]]; then
    BALSA_CPUS=${BASH_REMATCH[1]}
    return 0
  fi
  # The JVM ignores these variables, which nproc obeys. macOS has no nproc.
  BALSA_CPUS=$({ OMP_NUM_THREADS='' OMP_THREAD_LIMIT='' nproc || getconf _NPROCESSORS_ONLN; } 2>/dev/null) || BALSA_CPUS=1
  [ -r "$1/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers path; do
    case ,$controllers, in ,,) top=$1/sys/fs/cgroup ;; *,cpu,*) top=$1/sys/fs/cgroup/cpu ;; *) continue ;; esac
    # A quota may be on any ancestor, and a container may see its own cgroup as the top.
    while :; do
      quota='' period=''
      { read -r quota period <"$top$path/cpu.max" ||
        { read -r quota <"$top$path/cpu.cfs_quota_us" && read -r period <"$top$path/cpu.cfs_period_us"; }; } 2>/dev/null || true
      if [[ $quota/$period =~ ^[1-9][0-9]*/[1-9][0-9]*$ ]] && [ "$quota" -lt $((BALSA_CPUS * period)) ]; then
        BALSA_CPUS=$(((quota + period - 1) / period))
      fi
      case $path in */*) path=${path%/*} ;; *) break ;; esac
    done
  done <"$1/proc/self/cgroup"
}

# balsa_choose_compiler MEMBERS: sets BALSA_COMPILER to the JIT options of a server, of which MEMBERS share this machine. On one or
# two CPUs the optimizing compiler takes half of the machine for up to a minute, so it inlines less. With more members than CPUs
# it is left out, unless the user tunes a compiler: that speeds up the first seconds, but lowers the peak.
# shellcheck disable=SC2034 # for the caller
balsa_choose_compiler() {
  BALSA_COMPILER=()
  balsa_count_cpus ''
  [ "$BALSA_CPUS" -le 2 ] || return 0
  if [ "$1" -gt "$BALSA_CPUS" ] && ! balsa_user_chose '-Xcomp|-XX:[+-]?[[:alnum:]]*(Tier|Inline|CompilationMode|JVMCI|Graal)'; then
    BALSA_COMPILER=(-XX:TieredStopAtLevel=1)
  else
    BALSA_COMPILER=(-XX:FreqInlineSize=50 -XX:MaxInlineLevel=4)
  fi
}

# balsa_exec DEFAULT... -- ARGUMENT...: becomes a JVM with the user's options, and the DEFAULT options that those leave open.
balsa_exec() {
  local line=("$BALSA_JAVA")
  # Java reports a system error only by its text, which Balsa recognizes in English. Java's locale ignores this.
  export LANGUAGE=C
  # The JVM's counters would be a file in /tmp, which a kill leaves behind. jcmd works without it; jps and jstat do not.
  balsa_user_chose '-XX:[+-](UsePerfData|PerfDisableSharedMem)' || line+=(-XX:+PerfDisableSharedMem)
  while [ "$1" != -- ]; do
    balsa_is_overridden "$1" || line+=("$1")
    shift
  done
  shift
  exec "${line[@]}" ${BALSA_OPTIONS[@]+"${BALSA_OPTIONS[@]}"} "$@"
}

# balsa_scratch: where a demonstration keeps its data: TMPDIR, or /tmp, or the working directory if that is read-only.
balsa_scratch() {
  if [ -n "${TMPDIR:-}" ] || [ -w /tmp ]; then printf '%s\n' "${TMPDIR:-/tmp}"; else pwd; fi
}

# balsa_class_path MODULE: the class path of a built module. In the archive all modules share one.
balsa_class_path() {
  if [ -n "$BALSA_PACKAGED" ]; then
    printf '%s\n' "$BALSA_ROOT/lib/*"
  else
    printf '%s\n' "$BALSA_ROOT/$1/target/run/*"
  fi
}

# balsa_is_stale MODULE DEPENDENCY...: whether the module is not built, or older than a source of any of these.
balsa_is_stale() {
  balsa_is_outdated "$BALSA_ROOT/$1/target/run/built" "$@"
}

# balsa_is_outdated FILE MODULE...: whether the file is missing, or older than a source of any of these modules.
balsa_is_outdated() {
  local stamp=$1 module
  shift
  [ -e "$stamp" ] || return 0
  local sources=("$BALSA_ROOT/pom.xml")
  for module; do
    sources+=("$BALSA_ROOT/$module/pom.xml" "$BALSA_ROOT/$module/src/main")
    [ "$module" != raft-core ] || sources+=("$BALSA_ROOT"/raft-core/algorithm/{pom.xml,src/main})
  done
  # Directories count too: their time tells of a source that was deleted.
  [ -n "$(find "${sources[@]}" -newer "$stamp" -print -quit 2>/dev/null)" ]
}

# balsa_is_packaged MODULE DEPENDENCY...: whether a build such as `mvn install` has left the module's jars in target/main and
# target/lib, made of the current sources. Maven deletes target/packaged.txt before it writes the first of them, and writes it
# after the last. It gives target/started the time at which that build began, so a source that was saved meanwhile is newer.
balsa_is_packaged() {
  local target="$BALSA_ROOT/$1/target" module jar jars modules=("$1")
  [ -f "$target/packaged.txt" ] && [ -d "$target/main" ] && [ -d "$target/lib" ] || return 1
  ! balsa_is_outdated "$target/started" "$@" || return 1
  # Without -am, Maven takes the other modules from its local repository, where they can be of any age.
  ! grep -qE '/dev/balsa/[^/:]+/[0-9][^/:]*/[^/:]+\.jar' "$target/packaged.txt" || return 1
  for module in "${@:2}"; do
    modules+=("$module")
    [ "$module" != raft-core ] || modules+=(raft-core/algorithm)
  done
  # A build of only some modules may also have used an earlier jar in the checkout.
  for module in "${modules[@]}"; do
    jars=$BALSA_ROOT/$module/target
    [ ! -d "$jars/main" ] || jars+=/main
    for jar in "$jars"/*-"$(balsa_version)".jar; do
      [ -f "$jar" ] && [ -z "$(find "$BALSA_ROOT/$module/src/main" -type f -newer "$jar" -print -quit 2>&1)" ] || return 1
    done
  done
}

# balsa_is_compiled CLASS_FILE SOURCE...: whether the file exists, and nothing in these sources is newer. Maven compiles all of
# a module's main or test classes again if one has changed, so any of them gives the time.
balsa_is_compiled() {
  [ -f "$1" ] && [ -z "$(find "${@:2}" -newer "$1" -print -quit 2>&1)" ]
}

# balsa_lock FLAG FD: flock where there is one; elsewhere two builds at once are the user's to avoid.
balsa_lock() {
  if command -v flock >/dev/null; then
    flock "$@"
  fi
}

# balsa_build MODULE DEPENDENCY...: builds the module if it is missing or older than its sources, unless Maven has done
# so already. DEPENDENCY are the other modules of the project that it is made of. In the archive it only checks Java.
#
# What runs, runs from target/run, a copy of all jars that no other build touches. Such a process holds a shared lock on
# that directory, taken here and handed on by exec, and as long as one does, the copy stays as it is.
balsa_build() {
  local run="$BALSA_ROOT/$1/target/run"
  balsa_require_java
  [ -z "$BALSA_PACKAGED" ] || return 0
  # Scripts check side by side, but two never build at once.
  exec 8<"$BALSA_ROOT"
  balsa_lock -s 8
  if balsa_is_stale "$@"; then
    balsa_lock -x 8
    if ! balsa_is_stale "$@"; then
      : # Another script has built it meanwhile.
    elif balsa_is_in_use "$run"; then
      echo "${0##*/}: sources have changed, but a process runs from the build: using the build as it is" >&2
    elif balsa_is_packaged "$@"; then
      balsa_take "$1" "$BALSA_ROOT/$1/target/started"
    else
      balsa_maven "$1"
    fi
  fi
  exec 9<"$run"
  balsa_lock -s 9
  exec 8<&-
}

# balsa_release: gives back the lock that balsa_build has left with this process (its children keep theirs).
balsa_release() {
  exec 9<&-
}

# balsa_is_in_use DIRECTORY: whether a process holds a lock on it. None starts as long as the caller holds the project's.
balsa_is_in_use() {
  [ -d "$1" ] || return 1
  ! (
    exec 7<"$1"
    balsa_lock -n -x 7
  )
}

# balsa_package MODULE: runs Maven without tests and static checks, with all output on stderr. The jars are then in
# target/main and target/lib.
balsa_package() {
  command -v mvn >/dev/null || balsa_die 1 "$1 is not built, and there is no mvn to build it; install Maven 3.10 or newer"
  echo "${0##*/}: building $1 (the first time takes a while)" >&2
  (cd -- "$BALSA_ROOT" && mvn -q -B -Dstyle.color=never -pl "$1" -am package -Dbalsa.fast 8<&-) >&2 ||
    balsa_die 1 "the build failed; Maven's output above says where"
}

# balsa_maven MODULE: builds, and puts the jars where they are run from.
balsa_maven() {
  local started
  started=$(mktemp)
  if ! (balsa_package "$1"); then
    rm -f -- "$started"
    exit 1
  fi
  # Stamped with the time at which the build began: what was saved meanwhile is newer.
  balsa_take "$1" "$started"
  rm -f -- "$started"
}

# balsa_archive_classes CLASS_PATH ARCHIVE [strict]: writes a class-data (CDS) archive of the classes that members and
# balsa-cluster load. Without one they only start more slowly, so nothing here is an error. With `strict`, a rehearsal that
# fails gives no archive instead of an incomplete one. For builds only; a server uses balsa_cache_archive.
balsa_archive_classes() (
  rm -f -- "$2"
  data=$(mktemp -d) || exit 0
  trap 'rm -rf -- "$data"' EXIT
  trap 'exit 130' INT
  trap 'exit 143' TERM
  balsa_require_java
  # These may load agents, or make a JVM listen on a member's debugging port.
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  # The rehearsal's sockets are in its working directory, which only this user can enter.
  (cd -- "$data" && exec "$BALSA_JAVA" "${BALSA_START[@]}" -Xmx512m -cp "$1" -XX:DumpLoadedClassList=classes \
    "${BALSA_SHORT_LIVED[@]}" -Xlog:disable dev.balsa.examples.kv.Rehearsal .) >"$data/log" 2>&1 8<&- || [ -z "${3:-}" ] || exit 0
  balsa_dump_archive "$1" "$2" "$data/classes" || true
)

# balsa_dump_archive CLASS_PATH ARCHIVE LIST: writes an archive of the listed classes, and its checksum. Runs none of them.
balsa_dump_archive() (
  new=$2.new
  trap 'rm -f -- "$new"' EXIT
  trap 'exit 143' TERM
  "$BALSA_JAVA" "${BALSA_START[@]}" -Xmx512m -cp "$1" -XX:+UseG1GC -Xshare:dump -XX:SharedClassListFile="$3" \
    -XX:SharedArchiveFile="$new" >/dev/null 2>&1 8<&- && cksum <"$new" >"$2.sum" && mv -f -- "$new" "$2"
)

# balsa_is_intact ARCHIVE: whether it matches its checksum. One bad block can crash a JVM at every start.
balsa_is_intact() {
  local sum
  { read -r sum <"$1.sum" && [ "$(cksum <"$1")" = "$sum" ]; } 2>/dev/null
}

# balsa_is_private PATH: whether only this user and root can change what the absolute PATH leads to. The part of it that
# does not exist yet is not checked.
balsa_is_private() {
  local path=$1 paths=(/) open
  case $path in /*) ;; *) return 1 ;; esac
  while [ -n "$path" ]; do
    if [ -e "$path" ] || [ -L "$path" ]; then paths+=("$path"); fi
    path=${path%/*}
  done
  # In a sticky directory, such as /tmp, others cannot replace this user's entries.
  open=$(find "${paths[@]}" -prune \( -type l -o ! -user "$EUID" ! -user 0 \
    -o \( -perm -020 -o -perm -002 \) ! \( -type d -perm -1000 \) \) -print 2>&1) && [ -z "$open" ]
}

# balsa_cache_name: the file name of the cached archive for this JVM and these jars.
balsa_cache_name() {
  local sum jars
  jars=$(balsa_class_path examples/kv)
  sum=$(printf '%s\n' "$BALSA_JAVA_FILE" "$BALSA_JAVA_VERSION" "${jars%/*}"/*.jar | cksum)
  printf 'classes-%s.jsa\n' "${sum%% *}"
}

# balsa_find_archive use|make: sets BALSA_ARCHIVE to a usable class-data archive of balsa-kv, or to nothing. That is classes.jsa
# beside the jars, or else one in the user's cache directory. If that is missing, outdated or corrupt, `make` has the member
# list the classes that it loads, and archives them in the background.
balsa_find_archive() {
  local cache=${BALSA_CACHE_DIR-${XDG_CACHE_HOME:-${HOME:-}/.cache}/balsa} jars existing real file
  BALSA_ARCHIVE=''
  ! balsa_user_chose "$BALSA_OWN_SHARING" || return 0
  jars=$(balsa_class_path examples/kv)
  file=${jars%/*}/classes.jsa
  if [ ! -e "$file" ]; then
    [ -n "$BALSA_PACKAGED" ] || return 0
  elif [ ! -e "$file.sum" ] || balsa_is_intact "$file"; then
    BALSA_ARCHIVE=$file
    return 0
  fi
  case $cache in /*) ;; *) return 0 ;; esac
  # Follows symbolic links once, so that the path that is checked is the one that is used.
  existing=$cache
  while [ ! -d "$existing/" ]; do existing=${existing%/*}; done
  real=$(cd -P -- "$existing/" 2>/dev/null && pwd -P) || return 0
  file=${real%/}${cache#"$existing"}/$(balsa_cache_name)
  # The JVM runs the archive's contents as code.
  balsa_is_private "$file" || return 0
  # The JVM compares only the jars' sizes and modification times, which two builds can share. Unpacking sets the change time.
  if [ -f "$file" ] && [ -z "$(find "$BALSA_JAVA_FILE" "${jars%/*}/" -cnewer "$file" -print -quit 2>&1)" ] &&
    balsa_is_intact "$file"; then
    # shellcheck disable=SC2034 # for the caller
    if [ -O "$file" ]; then BALSA_ARCHIVE=$file; fi
  elif [ "$1" = make ] && (umask 077 && mkdir -p -- "${file%/*}" && balsa_is_private "$file.$$.list" &&
    rm -f -- "$file.$$.list" && set -C && : >"$file.$$.list") 2>/dev/null; then
    BALSA_START+=("-XX:DumpLoadedClassList=$file.$$.list")
    # A new shell, so that no process but the member shows the member's arguments. It holds none of the caller's pipes or locks.
    # shellcheck disable=SC2016 # expanded by that shell
    (cd / && nice -n 10 "$BASH" -c '. "$1" && balsa_cache_archive "$2" "$3"' archiver \
      "$BALSA_BIN/lib.sh" "$file" $$ &) </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-
  fi
}

# balsa_cache_archive ARCHIVE PID: makes the archive of the classes that the member with this pid has loaded 10 s after it began
# to serve. Gives up when that member ends. It starts no server: a member must open only the ports that it was given.
balsa_cache_archive() (
  archive=$1 list=$1.$2.list served=0
  trap 'rm -f -- "$list"' EXIT
  for ((tick = 0; served < 20; tick++)); do
    sleep 0.5
    kill -0 "$2" && [ "$tick" -lt 1200 ] || return 0
    if [ "$served" -gt 0 ] || grep -q ^dev/balsa/examples/kv/server/ClientPort "$list"; then served=$((served + 1)); fi
  done
  umask 077
  balsa_require_java
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  # Removes the archives of former versions, and what failed attempts have left.
  find "${archive%/*}" -maxdepth 1 \( -name 'classes-*.jsa*' -mtime +90 -o -name 'classes-*.jsa.*.list' -mtime +0 \
    -o -name 'classes-*.jsa.lock' -mmin +10 \) -delete
  # With under 3 GiB in the machine or container, a second JVM could get the member killed. The default heap is a quarter.
  heap=$("$BALSA_JAVA" -XX:+PrintFlagsFinal -version | awk '$2 == "MaxHeapSize" { print $4 }')
  [ "${heap:-0}" -ge $((768 << 20)) ] || return 0
  mkdir -- "$archive.lock" || return 0
  jars=$(balsa_class_path examples/kv)
  # The last line may be incomplete, and a line with a source is an agent's class. The member may have had no client yet, so
  # the classes for requests are added. The names of a jar's entries are not compressed.
  classes=$(
    sed -e '$d' -e '/ source: /d' "$list"
    LC_ALL=C grep -ahoE '(dev/|io/|com/google/protobuf/Descriptor)[A-Za-z0-9_/$]+\.class' \
      "${jars%/*}"/{kv,grpc-netty,netty-codec-http2,protobuf-java}-*.jar | sed 's/\.class$//' | sort -u
  )
  # A new file, because the member still writes to the old one.
  rm -f -- "$list" "$archive" "$archive.sum"
  (set -C && printf '%s\n' "$classes" >"$list") || return 0
  # In a process group of its own, so that one signal also reaches its JVM.
  set -m
  balsa_dump_archive "$jars" "$archive" "$list" &
  build=$!
  set +m
  # Ctrl-C and a closed terminal end the member. This shell stays to end the build.
  trap '' INT HUP TERM
  while kill -0 "$build" && kill -0 "$2"; do sleep 0.2; done
  # Only a failed attempt keeps the lock, which delays the next.
  if kill -TERM -- "-$build" || [ -e "$archive" ]; then
    wait "$build"
    rmdir -- "$archive.lock"
  fi
)

# balsa_exec_with_archive ARCHIVE DEFAULT... -- ARGUMENT...: as balsa_exec, with classes from the archive if there is one. A JVM
# that it does not fit goes without, and has nothing to say of that.
balsa_exec_with_archive() {
  [ -n "${BALSA_JAVA_MAJOR:-}" ] || balsa_require_java
  local sharing=()
  if [ -e "$1" ] && ! balsa_user_chose "$BALSA_OWN_SHARING"; then
    sharing+=("-XX:SharedArchiveFile=$1" '-Xlog:cds*=off' '-Xlog:class+path*=off' '-Xlog:aot*=off')
    # Without a checksum for balsa_is_intact, the JVM must detect corruption.
    [ -e "$1.sum" ] || sharing+=(-XX:+VerifySharedSpaces)
  fi
  shift
  balsa_exec "${BALSA_START[@]}" ${sharing[@]+"${sharing[@]}"} "$@"
}

# balsa_take MODULE [REFERENCE]: puts the jars that Maven has made where they are run from, as built at the time of the
# file REFERENCE, or now.
balsa_take() {
  local target="$BALSA_ROOT/$1/target" listed jar jars=()
  # Only what the build lists: a library's earlier version could shadow the current one.
  listed=$(<"$target/packaged.txt")
  for jar in "$target"/lib/*.jar; do
    case $listed in *[/\\]"${jar##*/}"*) jars+=("$jar") ;; esac
  done
  rm -rf -- "$target/run.new" "$target/run"
  mkdir -- "$target/run.new"
  cp -- "$target"/main/*.jar ${jars[@]+"${jars[@]}"} "$target/run.new/"
  mv -- "$target/run.new" "$target/run"
  touch ${2:+-r "$2"} -- "$target/run/built"
  if [ "$1" = examples/kv ]; then
    balsa_archive_classes "$(balsa_class_path "$1")" "$target/run/classes.jsa"
  fi
}
