#!/usr/bin/env bash
# script.sh PROGRAM PROFILE: a user's script for release e9952d6.
set -euxo pipefail
program=$1 profile=$2
hive() { "$program" --profile "$profile" "$@"; }
ends_with() { local code=0; hive "${@:2}" || code=$?; [ "$code" = "$1" ]; }

hive kv put one/key value
hive kv get one/ --prefix | grep -x value
[ "$(hive get nodes | awk 'NR == 2 { print $1, $2 }')" = "drone-1 Ready" ]
[ "$(hive member list | awk 'NR == 2 { print $2 }')" = queen-1 ]
echo '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "one"}, "data": {"sky": "blue"}}' >one.json
[ "$(hive apply -f one.json)" = "configmap/one created" ]
hive get configmap one -o json | grep '"sky": "blue"'
hive delete configmap one
ends_with 1 get configmap one
