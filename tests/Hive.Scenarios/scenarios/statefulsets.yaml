covers: [StatefulSetController]
scenarios:
  scales-in-order: [create: {statefulset: db, replicas: 3}, &one {scale: statefulset/db, to: 1}]
  scales-in-parallel: [create: {statefulset: db, replicas: 3, podManagementPolicy: Parallel}, *one]
  rolls-out-and-back:
  - &two {create: {statefulset: db, replicas: 2}}
  - &v2 {image: statefulset/db, to: v2}
  - {image: statefulset/db, to: v1}
  keeps-a-partition:
  - create: {statefulset: db, replicas: 2, updateStrategy: {rollingUpdate: {partition: 1}}}
  - *v2
  - delete: pod/db-0
  - {set: statefulset/db, to: {updateStrategy: {rollingUpdate: {partition: 0}}}}
  updates-on-delete: [create: {statefulset: db, updateStrategy: {type: OnDelete}}, *v2, delete: pod/db-0]
  halts-at-a-bad-image: [*two, {image: statefulset/db, to: unready}]
  waits-for-an-unready-pod: [*two, unready: pod/db-0, *one, ready: pod/db-0]
  replaces-pods-that-ended: [*two, fail: pod/db-0, finish: pod/db-1]
  waits-for-min-ready-seconds: [create: {statefulset: db, replicas: 2, minReadySeconds: 3600}]
  moves-its-ordinals: [*two, {set: statefulset/db, to: {ordinals: {start: 1}}}]
  limits-its-history: [create: {statefulset: db, revisionHistoryLimit: 0}, *v2]
  adopts-what-it-orphaned: [*two, {delete: statefulset/db, propagation: Orphan}, *two]
  restores-the-label-of-a-pod: [create: {statefulset: db}, {label: pod/db-0, with: {statefulset.kubernetes.io/pod-name: null}}]
  shows-that-pods-are-refused: [refuse: CREATE pods, *two, [refuse: null, {label: statefulset/db, with: {touched: "yes"}}]]
  retains-claims:
  - create: &claims
      statefulset: db
      replicas: 2
      podManagementPolicy: Parallel
      volumeClaimTemplates:
      - {metadata: {name: data}, spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Pi}}}}
  - *one
  - delete: statefulset/db
  deletes-claims-when-scaled: [create: {<<: *claims, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}, *one]
  deletes-claims-when-deleted:
  - create: *claims
  - {set: statefulset/db, to: {persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}}}
  - delete: statefulset/db
  retains-claims-after-a-change-of-mind:
  - create: {<<: *claims, persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}}
  - {set: statefulset/db, to: {persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain}}}
  - delete: statefulset/db
  makes-no-pod-without-its-claim: [refuse: CREATE persistentvolumeclaims, create: *claims]
