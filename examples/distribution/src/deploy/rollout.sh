#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Replaces the outdated pods of a StatefulSet with `updateStrategy: OnDelete`, one at a time.
# Pods that are down come first, then one that runs but is not ready, because that may still vote.
# A ready pod is evicted, so the PodDisruptionBudget refuses it while any other pod is not ready.
# Stops with status 1 if a replaced pod does not become ready. Run it again to continue.
#
#   bash rollout.sh STATEFULSET [KUBECTL_OPTION...]
#
# ROLLOUT_SECONDS limits each wait; the default is 1800, as the startup probe allows.
set -euo pipefail

die() {
  printf 'rollout: %s\n' "$*" >&2
  exit 1
}

[[ ${1:--} != -* ]] || die "usage: bash rollout.sh STATEFULSET [KUBECTL_OPTION...]"
name=$1 limit=${ROLLOUT_SECONDS:-1800}
[[ $limit =~ ^[1-9][0-9]*$ ]] || die "ROLLOUT_SECONDS must be a positive number, but is '$limit'"
kubectl=(kubectl "${@:2}")

field() { "${kubectl[@]}" get "$1" -o "jsonpath=$2"; }
revision_of() { field "pod/$1" '{.metadata.labels.controller-revision-hash}' 2>/dev/null; }
is_observed() { [ "$(field "statefulset/$name" '{.status.observedGeneration}')" = "$(field "statefulset/$name" '{.metadata.generation}')" ]; }

# Prints True or False; fails if the API server does not answer, which must not count as "not ready".
readiness() {
  local state
  state=$(field "pod/$1" '{.status.conditions[?(@.type=="Ready")].status}') || return 1
  echo "${state:-False}"
}

# Prints down or runs for a pod that is not ready. A pod on a lost node keeps its last report, in which its containers are ready.
activity() {
  local state
  state=$(field "pod/$1" '{.status.phase} {.status.containerStatuses[*].started} {.status.conditions[?(@.type=="ContainersReady")].status}') || return 1
  case $state in
    Running*false* | Running*True) echo down ;;
    Running*) echo runs ;;
    *) echo down ;;
  esac
}

is_replaced() { [ "$(revision_of "$1")" = "$revision" ] && [ "$(readiness "$1")" = True ]; }

# The set's count includes minReadySeconds. The budget decides, because this count can be out of date.
evict() {
  [ "$(field "statefulset/$name" '{.status.availableReplicas}')" = "$replicas" ] || return 1
  printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}' "$1" |
    "${kubectl[@]}" create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f - >/dev/null
}

# await PROBLEM COMMAND...
await() {
  local end=$((SECONDS + limit))
  until "${@:2}"; do
    [ "$SECONDS" -lt "$end" ] || die "stopped after $limit s: $1. See kubectl get pods, correct that, and run this again"
    sleep 1
  done
}

namespace=$(field "statefulset/$name" '{.metadata.namespace}')
[ "$(field "statefulset/$name" '{.spec.updateStrategy.type}')" = OnDelete ] || die "$name needs updateStrategy: {type: OnDelete}"
[ "$(field "poddisruptionbudget/$name" '{.spec.maxUnavailable}')" = 1 ] || die "$name needs a PodDisruptionBudget of that name with maxUnavailable: 1"
await "Kubernetes has not processed the new template" is_observed
revision=$(field "statefulset/$name" '{.status.updateRevision}')
replicas=$(field "statefulset/$name" '{.spec.replicas}')

while :; do
  outdated=()
  for ((ordinal = 0; ordinal < replicas; ordinal++)); do
    pod=$name-$ordinal
    await "$pod does not exist" revision_of "$pod" >/dev/null
    if [ "$(revision_of "$pod")" = "$revision" ]; then
      # A pod that is not ready may still vote, so even that one must outlast a failed replacement.
      await "the new $pod is not ready" is_replaced "$pod"
    else
      outdated+=("$pod")
    fi
  done
  # After those waits, so that the states are current.
  down='' sick='' ready='' sick_count=0
  for pod in ${outdated[@]+"${outdated[@]}"}; do
    state=$(readiness "$pod")
    [ "$state" = True ] || state=$(activity "$pod")
    case $state in
      True) ready=$pod ;;
      down) down=$pod ;;
      *) sick=$pod sick_count=$((sick_count + 1)) ;;
    esac
  done
  pod=${down:-${sick:-$ready}}
  [ -n "$pod" ] || break
  # If the old template works on some pod, these have faults of their own, and Kubernetes cannot show which of them vote.
  if [ -z "$down" ] && [ "$sick_count" -gt 1 ] && [ -n "$ready" ]; then
    die "$sick_count pods run but are not ready, and the quorum may need any of them. Ask the service which do not vote (balsa-admin status, or etcdctl endpoint status), delete those pods one at a time, and run this again"
  fi
  if [ -n "$down$sick" ]; then
    echo "replacing $pod, which is not ready"
    "${kubectl[@]}" delete "pod/$pod" --wait=false >/dev/null
  else
    echo "replacing $pod once all pods are ready"
    await "$pod keeps running, because another pod is not ready" evict "$pod"
  fi
  await "the new $pod is not ready" is_replaced "$pod"
done
echo "all $replicas pods of $name are ready at revision $revision"
