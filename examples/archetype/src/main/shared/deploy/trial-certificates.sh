#!/usr/bin/env bash
#
# Creates certificates for a trial in a new folder: a certificate authority (CA) for the members and
# one for the clients, and the certificates "member", "ops" and "app", which last a year.
#
#   bash trial-certificates.sh FOLDER [HOST...]
#
# "member" is valid for this machine's loopback address, and for each HOST, a DNS name or an IP
# address. Members that share it can impersonate each other, so in production give each its own.
set -euo pipefail

die() {
  echo "trial-certificates: $*" >&2
  exit 2
}

case ${1:--} in -*) die "usage: bash trial-certificates.sh FOLDER [HOST...]" ;; esac
folder=$1
shift
command -v openssl >/dev/null || die "openssl is not on the PATH; install it"
# New CAs would lock out every member and client that has the old ones.
[ ! -e "$folder" ] || die "$folder exists; keep its certificates, or name a new folder"

names=IP:127.0.0.1,DNS:localhost
for host; do
  if [[ $host =~ ^[0-9]+(\.[0-9]+){3}$ || $host =~ ^[0-9A-Fa-f]*(:[0-9A-Fa-f]*){2,}$ ]]; then
    names+=,IP:$host
  elif [[ $host =~ ^(\*\.)?[A-Za-z0-9_.-]+$ ]]; then
    names+=,DNS:$host
  else
    die "'$host' is neither a DNS name nor an IP address; give each host alone, without a port"
  fi
done

# Only you can read the keys, and git ignores the folder wherever it is.
umask 077
mkdir -p -- "$folder"
CDPATH='' cd -- "$folder"
echo '*' >.gitignore

# Shows what openssl prints only if it fails.
quietly() {
  local output
  output=$(openssl "$@" 2>&1) || die "openssl failed; delete $folder before you try again: $output"
}

# issue NAME CA EXTENSION...
issue() {
  printf '%s\n' "${@:3}" >"$1.ext"
  quietly req -new "${key[@]}" -subj "/CN=$1" -keyout "$1.key" -out "$1.csr"
  quietly x509 -req -sha256 -days 365 -in "$1.csr" -extfile "$1.ext" \
    -CA "$2.crt" -CAkey "$2.key" -CAcreateserial -out "$1.crt"
  rm "$1.ext" "$1.csr"
}

key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve -nodes)
for ca in members-ca clients-ca; do
  quietly req -x509 "${key[@]}" -days 3650 -subj "/CN=$ca" -keyout "$ca.key" -out "$ca.crt"
done
issue member members-ca extendedKeyUsage=serverAuth,clientAuth "subjectAltName=$names"
issue ops clients-ca extendedKeyUsage=clientAuth
issue app clients-ca extendedKeyUsage=clientAuth
echo "The certificates are in $folder."
