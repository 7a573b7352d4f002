covers: [AutoscalerController]
parts:
- &queue [{type: External, external: {metric: {name: queue}, target: {type: AverageValue, averageValue: "10"}}}]
- &herd {apiVersion: scenarios.test/v1, kind: Herd}
- &request {resources: {requests: {cpu: 100m, memory: 100Mi}}}
- &deployments {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments]}
scenarios:
  missing-target:
  - create: {hpa: web}
  unknown-kind:
  - create: {hpa: web, scaleTargetRef: {apiVersion: scenarios.test/v1, kind: Unknown}}
  target-without-scale:
  - create: [{note: web}, {hpa: web, scaleTargetRef: {apiVersion: scenarios.test/v1, kind: Note}}]
  target-at-zero:
  - create: {deployment: web, replicas: 0}
  - create: {hpa: web}
  missing-metrics:
  - create: {deployment: web, container: *request}
  - create: {hpa: web}
  missing-request:
  - [{metrics: {cpu: 80m}}, {create: {deployment: web}}]
  - create: {hpa: web}
  load-on-target:
  - [{metrics: {cpu: 80m}}, {create: {deployment: web, replicas: 2, container: *request}}]
  - create: {hpa: web}
  low-load-is-stabilized:
  - [{metrics: {queue: 5}}, {create: {deployment: web, replicas: 2}}]
  - create: {hpa: web, metrics: *queue}
  high-load-at-maximum:
  - [{metrics: {queue: 90}}, {create: {deployment: web, replicas: 2}}]
  - create: {hpa: web, maxReplicas: 2, metrics: *queue}
  field-is-handed-over:
  - [{metrics: {queue: 30}}, {apply: {deployment: web, replicas: 1}}]
  - create: {hpa: web, metrics: *queue}
  - {apply: {deployment: web, replicas: 1}, mayFail: true}
  - apply: {deployment: web}
  custom-resource-below-minimum:
  - apply: {herd: db}
  - create: {hpa: db, minReplicas: 3, scaleTargetRef: *herd}
  - {apply: {herd: db}, mayFail: true}
  custom-resource-above-maximum:
  - create: {herd: db, replicas: 9}
  - create: {hpa: db, scaleTargetRef: *herd}
  custom-resource-follows-metric:
  - [{metrics: {queue: 30}}, {create: {herd: db}}, {patch: herd/db, sub: status, with: {status: {replicas: 1}}}]
  - create: {hpa: db, scaleTargetRef: *herd, metrics: *queue}
  custom-resource-without-selector:
  - create: {herd: db, selector: null}
  - create: {hpa: db, scaleTargetRef: *herd}
  two-for-the-same-pods:
  - [{metrics: {queue: 10}}, {create: {deployment: web}}]
  - create: {hpa: web, metrics: *queue}
  - create: {hpa: second, scaleTargetRef: {name: web}, metrics: *queue}
  policy-on-the-object-does-not-block:
  - create: [{deployment: web}, {policy: $ns, matchConstraints: {resourceRules: [*deployments]}}, {binding: $ns}]
  - create: {hpa: web, minReplicas: 2}
  policy-on-scale-refuses:
  - create:
    - {statefulset: db}
    - policy: $ns
      matchConstraints: {resourceRules: [{<<: *deployments, resources: [statefulsets/scale]}]}
      validations: [{expression: object.spec.replicas <= 2}]
    - {binding: $ns}
  - create: {hpa: db, minReplicas: 3, scaleTargetRef: {kind: StatefulSet}}
  webhook-refuses-scale:
  - [{refuse: UPDATE herds/scale}, {create: {herd: db}}]
  - create: {hpa: db, minReplicas: 2, scaleTargetRef: *herd}
