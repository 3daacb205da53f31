#!/usr/bin/env bash
#
# Creates certificates for a trial in a new folder: a certificate authority (CA) for the members and
# one for the clients, and the certificates "member", "ops" and "app", which last a year.
#
#   bash trial-certificates.sh FOLDER [HOST...]
#
# "member" is valid for this machine's loopback address, and for each HOST, a DNS name or an IP
# address. Members that share it can impersonate each other, so in production give each its own.
#
#   bash trial-certificates.sh --issue NAME FOLDER [HOST...]
#
# This adds or renews only NAME.crt and NAME.key, with the CAs that are in the folder. "member" and
# names such as "member-2" are for members; name their hosts again when you renew one. Any other
# name is for a client.
set -euo pipefail

die() {
  echo "trial-certificates: $*" >&2
  exit 2
}

name=
if [ "${1:-}" = --issue ] && [ -n "${2:-}" ]; then
  name=$2
  shift 2
fi
case ${1:--} in -*) die "usage: bash trial-certificates.sh [--issue NAME] FOLDER [HOST...]" ;; esac
folder=$1
shift
command -v openssl >/dev/null || die "openssl is not on the PATH; install it"

ca_of() { case $1 in member | member-*) echo members-ca ;; *) echo clients-ca ;; esac }

# New CAs would lock out every member and client that has the old ones, so neither mode replaces one.
if [ -z "$name" ]; then
  [ ! -e "$folder" ] || die "$folder exists; renew a certificate with --issue, or name a new folder"
else
  [[ $name =~ ^[A-Za-z0-9][A-Za-z0-9_.-]*$ && $name != *-[Cc][Aa] ]] ||
    die "'$name' cannot name a certificate; use letters, digits and '_.-', and do not end with '-ca'"
  ca=$(ca_of "$name")
  [[ -f $folder/$ca.crt && -f $folder/$ca.key ]] || die "$folder lacks $ca.crt or $ca.key; name the folder of the CAs"
  [[ $ca = members-ca || $# -eq 0 ]] || die "'$name' is a client, which has no hosts; name a member such as member-2"
fi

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

# Shows what openssl prints only if it fails.
quietly() {
  local output
  output=$(openssl "$@" 2>&1) || die "openssl failed in $folder: $output"
}

# issue NAME: replaces an earlier key and certificate only when both new ones exist.
issue() {
  local ca
  ca=$(ca_of "$1")
  if [ "$ca" = members-ca ]; then
    printf '%s\n' extendedKeyUsage=serverAuth,clientAuth "subjectAltName=$names" >"$1.ext"
    echo "$1.crt is for $names."
  else
    echo extendedKeyUsage=clientAuth >"$1.ext"
  fi
  quietly req -new "${key[@]}" -subj "/CN=$1" -keyout "$1.new.key" -out "$1.csr"
  quietly x509 -req -sha256 -days 365 -in "$1.csr" -extfile "$1.ext" \
    -CA "$ca.crt" -CAkey "$ca.key" -CAcreateserial -out "$1.new.crt"
  mv "$1.new.key" "$1.key"
  mv "$1.new.crt" "$1.crt"
  rm "$1.ext" "$1.csr"
}

key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve -nodes)
if [ -n "$name" ]; then
  issue "$name"
else
  echo '*' >.gitignore
  for ca in members-ca clients-ca; do
    quietly req -x509 "${key[@]}" -days 3650 -subj "/CN=$ca" -addext keyUsage=critical,keyCertSign,cRLSign \
      -keyout "$ca.key" -out "$ca.crt"
  done
  for name in member ops app; do issue "$name"; done
fi
echo "The certificates are in $folder."
