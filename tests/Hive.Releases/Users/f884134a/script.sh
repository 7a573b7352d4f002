#!/usr/bin/env bash
# script.sh PROGRAM PROFILE: a user's script for release f884134a.
set -euxo pipefail
program=$1 profile=$2
hive() { "$program" --profile "$profile" "$@"; }
ends_with() { local code=0; hive "${@:2}" || code=$?; [ "$code" = "$1" ]; }

hive status | awk '$1 == "queen-1" { print tolower($3) }' | grep '^lead'
hive config set backupsKept 28
[ "$(hive config get backupsKept)" = 28 ]
echo '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "three"}, "data": {"sky": "blue"}}' >three.json
hive plan -f three.json
ends_with 1 get configmap three
hive apply -f three.json
hive delete configmap three
hive undelete configmap/three
hive get configmap three -o yaml | grep 'sky: blue'
