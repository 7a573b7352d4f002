#!/usr/bin/env bash
# backups.sh PROGRAM PROFILE REPOSITORY: a user's backup and restore for release e58f03fe. RESTIC_PASSWORD has the password.
set -euxo pipefail
program=$1 profile=$2 repository=$3 space=kept-e58f03fe
hive() { "$program" --profile "$profile" "$@" </dev/null; }

cat >"$space.yaml" <<END
{apiVersion: v1, kind: Namespace, metadata: {name: $space}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
END
hive apply -n "$space" -f "$space.yaml"
echo first >rows
tar -cf rows.tar rows
hive volume load data -n "$space" rows.tar
hive backup enable "$repository"

hive backup verify --scratch .
id=$(hive backup list | awk '$3 == 1 { print $1 }')
hive backup restore claim data -n "$space" --backup "$id" --replace
hive volume list -n "$space" | awk '{ print $6 }' | grep Bound
hive volume save data -n "$space" "$space.tar"
[ "$(tar -xOf "$space.tar" --wildcards '*rows')" = first ]
hive config unset backupRepository
