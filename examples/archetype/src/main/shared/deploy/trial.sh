# shellcheck shell=bash
#
# Bash functions that run members on this machine, with production.properties but on loopback.
# Load them with "source deploy/trial.sh", and call them in the folder of the trial certificates.
# The pages on operating in Balsa's manual use the same functions.

project=$(CDPATH='' cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)

# service_jar: prints the path of the service's jar.
service_jar() {
  local jar jars=()
  for jar in "$project"/target/*.jar; do
    case $jar in *-sources.jar | *-javadoc.jar | *-tests.jar) continue ;; esac
    if [ -f "$jar" ]; then jars+=("$jar"); fi
  done
  if [ ${#jars[@]} -ne 1 ]; then
    echo "$project/target needs one jar of the service, not ${#jars[@]}; run 'mvn clean', and build as deploy/README.md shows" >&2
    return 1
  fi
  printf '%s\n' "${jars[0]}"
}

# service COMMAND...: runs one of the service's own commands, such as history or rewind.
service() { sh "$project/deploy/run-service" "$@"; }

# start_member ID [SETTING...]: starts member 1 to 9, with its data in data/ID and its log in ID.log.
start_member() {
  service_jar >/dev/null || return
  # These are variables, so that an argument can override them. A trial must not write into the
  # folder of production's backups.
  BALSA_MEMBERS=1=127.0.0.1:7101,2=127.0.0.1:7102,3=127.0.0.1:7103 BALSA_CLUSTER_TOKEN=trial \
    BALSA_BACKUP_DIR='' BALSA_REMOTE_HTTP_BIND="127.0.0.1:750$1" \
    sh "$project/deploy/run-service" \
    --config="$project/deploy/production.properties" --id="$1" --data-dir="data/$1" \
    --peer.bind="127.0.0.1:710$1" --remote.bind="127.0.0.1:720$1" \
    --management.bind="127.0.0.1:740$1" "${@:2}" 2>>"$1.log" &
  pid[$1]=$!
}

# stop_member ID: stops it in order, after which the JVM exits with 143.
stop_member() {
  kill "${pid[$1]}"
  wait "${pid[$1]}" || [ $? -eq 143 ]
}

# await_ready ID: waits until it can serve, for about two minutes at most.
await_ready() {
  local try
  for ((try = 0; try < 240; try++)); do
    kill -0 "${pid[$1]}" 2>/dev/null || break
    if curl -fs --noproxy '*' --max-time 5 -o /dev/null "127.0.0.1:740$1/readyz"; then return 0; fi
    sleep 0.5
  done
  echo "member $1 is not ready; $1.log ends with:" >&2
  tail -n 5 "$1.log" >&2
  return 1
}

balsa-admin() { sh "$project/deploy/balsa-admin" "$@"; }

# admin COMMAND...: runs balsa-admin on the trial cluster, with the operator's certificate.
admin() {
  balsa-admin -e 127.0.0.1:7201,127.0.0.1:7202,127.0.0.1:7203 \
    --cacert members-ca.crt --cert ops.crt --key ops.key "$@"
}
