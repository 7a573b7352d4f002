covers: [ReplicaSetController, ReplicationManager]
scenarios:
  replaces-deleted-and-evicted-pods:
  - &two {create: {replicaset: web, replicas: 2}}
  - delete: pod/web
  - evict: pod/web
  replaces-a-failed-pod: [*two, fail: pod/web]
  deletes-the-unready-pod-first: [*two, unready: pod/web, &one {scale: replicaset/web, to: 1}]
  deletes-the-cheapest-pod-first:
  - *two
  - {annotate: pod/web, with: {controller.kubernetes.io/pod-deletion-cost: "-5"}}
  - *one
  deletes-the-pending-pod-first:
  - create: {replicaset: web}
  - {scale: replicaset/web, to: 2, hold: true}
  - *one
  adopts-a-pod: [create: {pod: web}, *two]
  releases-a-pod-with-other-labels: [*two, {label: pod/web, with: {app: other}}]
  counts-fully-labeled-pods:
  - create: {replicaset: web, template: {metadata: {labels: {tier: front}}}}
  - {label: pod/web, with: {tier: null}}
  keeps-pods-of-an-old-template: [*two, {image: replicaset/web, to: v2}, delete: pod/web]
  stops-at-a-quota: [create: {quota: q, hard: {pods: 1}}, *two, *one]
  shows-a-refused-deletion: [*two, refuse: DELETE pods, *one]
  is-exempt-from-a-policy-by-its-group:
  - create:
    - policy: $ns
      matchConstraints: {resourceRules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]}
      validations: [{expression: "'system:serviceaccounts:kube-system' in request.userInfo.groups"}]
    - binding: $ns
  - *two
  rc-scales: [&rc {create: {rc: web}}, {scale: rc/web, to: 3}, {scale: rc/web, to: 0}]
  rc-adopts-and-releases: [create: {pod: web}, *rc, {label: pod/web, with: {app: other}}]
  rc-orphans-its-pods: [*rc, {delete: rc/web, propagation: Orphan}]
  rc-takes-its-pods-along: [*rc, delete: rc/web]
  rc-shows-that-pods-are-refused: [refuse: CREATE pods, *rc]
