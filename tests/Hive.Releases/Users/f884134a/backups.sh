#!/usr/bin/env bash
# backups.sh PROGRAM PROFILE REPOSITORY: a user's backup and restore for release f884134a. RESTIC_PASSWORD has the password.
set -euxo pipefail
program=$1 profile=$2 repository=$3 space=kept-f884134a
hive() { "$program" --profile "$profile" "$@" </dev/null; }

paths=$(seq -s , -f '{path: /%g, pathType: Exact, backend: {service: {name: web, port: {number: 80}}}}' 2001)
cat >"$space.yaml" <<END
{apiVersion: v1, kind: Namespace, metadata: {name: $space}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: reader},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}, subjects: [{kind: ServiceAccount, name: default}]}
---
{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web},
  spec: {maxReplicas: 2, scaleTargetRef: {kind: Deployment, name: web}}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web}, spec: {rules: [{host: kept.test, http: {paths: [$paths]}}]}}
END
hive apply -n "$space" -f "$space.yaml"
echo first >rows
tar -cf rows.tar rows
hive volume load data -n "$space" rows.tar
hive backup enable "$repository"

hive delete namespace "$space"
for _ in $(seq 100); do
  hive get namespace "$space" || break
  sleep 1
done
hive backup restore namespace "$space"
for object in role/reader rolebinding/reader hpa/web ingress/web; do hive get "$object" -n "$space"; done
hive volume save data -n "$space" "$space.tar"
[ "$(tar -xOf "$space.tar" --wildcards '*rows')" = first ]
hive config unset backupRepository
