#!/usr/bin/env bash
# script.sh PROGRAM PROFILE: a user's script for release 3b485d8f.
set -euxo pipefail
program=$1 profile=$2
hive() { "$program" --profile "$profile" "$@"; }
ends_with() { local code=0; hive "${@:2}" || code=$?; [ "$code" = "$1" ]; }

paint() { hive apply -f - <<<'{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "two"}, "data": {"sky": "'"$1"'"}}'; }
paint blue
revision=$(hive get configmap two -o json | awk -F '"' '$2 == "resourceVersion" { print $4 }')
paint grey
ends_with 1 diff configmap/two --from "$revision"
hive rollback configmap/two --to "$revision" --yes
hive get configmap two -o yaml | grep 'sky: blue'
hive snapshot save two.snap
hive snapshot verify two.snap -o json | grep '"revision"'
hive token create | grep 'hive join'
