#!/usr/bin/env bash
# script.sh PROGRAM PROFILE: a user's script for release 75ec1ccf.
set -euxo pipefail
program=$1 profile=$2
hive() { "$program" --profile "$profile" "$@" </dev/null; }

mkdir five
cat >five/compose.yaml <<'END'
services:
  web:
    image: hive.io/sample-web:1
    environment: {WORD: "${WORD:-hello}"}
    stop_grace_period: 1s
END
hive convert -f five/compose.yaml | grep 'kind: Deployment'
hive apply -f five/compose.yaml --wait
hive get deployments -n five | awk '$1 == "web" { print $2 }' | grep -x 1/1
hive delete -f five/compose.yaml
hive status | grep 'drone-1 *True'
