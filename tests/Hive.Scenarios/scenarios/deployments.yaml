covers: [DeploymentController]
scenarios:
  scales-up-and-down:
  - create: {deployment: web}
  - {scale: deployment/web, to: 3}
  - {scale: deployment/web, to: 0}
  begins-without-replicas:
  - create: {deployment: web, replicas: 0}
  - &v2 {image: deployment/web, to: v2}
  rolls-out:
  - create: {deployment: web, replicas: 2}
  - *v2
  rolls-out-without-surge:
  - create: {deployment: web, replicas: 2, strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}
  - *v2
  rounds-percentages:
  - create: {deployment: web, replicas: 5, strategy: {rollingUpdate: {maxSurge: 30%, maxUnavailable: 30%}}}
  - *v2
  recreates-after-the-last-pod-has-stopped:
  - create: {deployment: web, replicas: 2, image: slow, strategy: {type: Recreate}}
  - *v2
  - stop: pod/web
  - stop: pod/web
  rolls-back-from-a-bad-image:
  - create: {deployment: web, replicas: 2}
  - &bad {image: deployment/web, to: unready}
  - {image: deployment/web, to: v1}
  rolls-over-a-stuck-rollout:
  - create: {deployment: web}
  - *bad
  - *v2
  scales-a-stuck-rollout-in-proportion:
  - create: {deployment: web, replicas: 3}
  - *bad
  - {scale: deployment/web, to: 6}
  - {scale: deployment/web, to: 2}
  only-scales-while-paused:
  - create: {deployment: web}
  - pause: deployment/web
  - *v2
  - {scale: deployment/web, to: 2}
  - unpause: deployment/web
  begins-paused:
  - create: {deployment: web, paused: true}
  - unpause: deployment/web
  pauses-in-a-rollout:
  - create: {deployment: web, replicas: 2}
  - {<<: *v2, hold: true}
  - pause: deployment/web
  limits-its-history:
  - create: {deployment: web, revisionHistoryLimit: 1}
  - *v2
  - {image: deployment/web, to: v3}
  copies-annotations:
  - create: {deployment: web, metadata: {annotations: {kubernetes.io/change-cause: first}}}
  - {annotate: deployment/web, with: {kubernetes.io/change-cause: second, team: a}}
  waits-for-min-ready-seconds:
  - create: {deployment: web, minReadySeconds: 3600}
  - {set: deployment/web, to: {minReadySeconds: 0}}
  misses-its-deadline:
  - create: {deployment: web, image: unready}
  - {set: deployment/web, to: {progressDeadlineSeconds: 1}, until: ProgressDeadlineExceeded}
  becomes-unavailable:
  - create: {deployment: web}
  - unready: pod/web
  - ready: pod/web
  replaces-its-replicaset:
  - create: {deployment: web}
  - delete: replicaset/web
  corrects-its-replicaset:
  - create: {deployment: web, replicas: 0}
  - {set: replicaset/web, to: {minReadySeconds: 5}}
  adopts-what-it-orphaned:
  - create: {deployment: web}
  - {delete: deployment/web, propagation: Orphan}
  - create: {deployment: web}
  is-deleted-in-the-foreground:
  - create: {deployment: web}
  - {delete: deployment/web, propagation: Foreground}
  quota-refuses-the-replicaset:
  - create: {deployment: web}
  - create: {quota: q, hard: {count/replicasets.apps: 1}}
  - *v2
  webhook-refuses-the-replicaset-of-a-recreation:
  - create: {deployment: web, strategy: {type: Recreate}}
  - refuse: CREATE replicasets
  - *v2
  - [refuse: null, {label: deployment/web, with: {touched: "yes"}}]
  shows-that-pods-are-refused:
  - refuse: CREATE pods
  - create: {deployment: web}
  - [refuse: null, {annotate: replicaset/web, with: {touched: "yes"}}]
  runs-although-a-policy-forbids-updates:
  - create:
    - {policy: $ns, matchConstraints: {resourceRules: [{operations: [UPDATE], apiGroups: [apps], apiVersions: [v1], resources: [deployments]}]}}
    - {binding: $ns}
  - create: {deployment: web}
