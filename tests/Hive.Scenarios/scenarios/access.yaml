covers: [DefaultRolesController]
parts:
- &role {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole}
- &sum {<<: *role, metadata: {name: $ns-sum}, aggregationRule: {clusterRoleSelectors: [{matchLabels: {part: $ns}}]}}
- &pods {<<: *role, metadata: {name: $ns-pods, labels: {part: $ns}}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
- &jobs {<<: *role, metadata: {name: $ns-jobs, labels: {part: $ns}}, rules: [{apiGroups: [batch], resources: [jobs], verbs: [get]}]}
scenarios:
  rules-are-aggregated:
  - create: [*pods, *sum]
  - create: *jobs
  - delete: clusterrole/$ns-pods
  - delete: clusterrole/$ns-jobs
  aggregated-rules-survive-an-apply:
  - [{create: *pods}, {apply: {<<: *sum, rules: []}}]
  - {apply: {<<: *sum, rules: []}, mayFail: true}
  - apply: *sum
  written-rules-are-replaced:
  - create: [*pods, {<<: *sum, rules: [{apiGroups: [""], resources: [secrets], verbs: [get]}]}]
  creator-owns-empty-rules:
  - create: {<<: *sum, rules: []}
  policy-exempts-the-accounts-of-controllers:
  - create:
    - policy: $ns
      matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
      validations: [{expression: "'system:serviceaccounts:kube-system' in request.userInfo.groups"}]
    - {binding: $ns}
  - [{create: {replicaset: web}}, {create: {pod: alone}, mayFail: true}]
  policy-on-updates-lets-a-deployment-run:
  - create:
    - {policy: $ns, matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments]}]}}
    - {binding: $ns}
  - create: {deployment: web}
