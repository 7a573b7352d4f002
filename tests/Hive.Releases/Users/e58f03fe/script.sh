#!/usr/bin/env bash
# script.sh PROGRAM PROFILE: a user's script for release e58f03fe.
set -euxo pipefail
program=$1 profile=$2
hive() { "$program" --profile "$profile" "$@"; }

[ "$(hive config get acmeAcceptTerms)" = false ]
hive alert silence node/drone-1 --for 2h --reason "new disk"
hive alert list | grep 'new disk'
cat >four.yaml <<'END'
apiVersion: apps/v1
kind: Deployment
metadata: {name: four}
spec:
  replicas: 0
  selector: {matchLabels: {app: four}}
  template:
    metadata: {labels: {app: four}}
    spec: {containers: [{name: web, image: "hive.io/sample-web:1"}]}
END
hive apply -f four.yaml
hive restart deployment/four
hive get deployment four -o yaml | grep restartedAt
