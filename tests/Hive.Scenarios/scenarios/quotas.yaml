covers: [QuotaController]
parts:
- &request {resources: {requests: {cpu: 300m, memory: 64Mi}, limits: {memory: 128Mi}}}
scenarios:
  finished-pod-frees-resources:
  - create: {quota: q, hard: {pods: "2", count/pods: "5", cpu: 500m, limits.memory: 1Gi}}
  - {create: [{pod: a, container: *request}, {pod: b, container: *request}], mayFail: true}
  - finish: pod/a
  custom-resources-are-counted:
  - create: {quota: q, hard: {count/notes.scenarios.test: "1"}}
  - {create: [{note: a}, {note: b}], mayFail: true}
  - delete: note/a
  existing-objects-exceed:
  - create: [{configmap: a}, {configmap: b}]
  - create: {quota: q, hard: {configmaps: "1", count/serviceaccounts: "3", secrets: "1"}}
  - {set: quota/q, to: {hard: {configmaps: "9", secrets: null}}}
  scopes:
  - create: [{pod: a}, {pod: b, container: *request, activeDeadlineSeconds: 9000}]
  - create:
    - {quota: effort, hard: {pods: "5"}, scopes: [BestEffort]}
    - {quota: ending, hard: {pods: "5", memory: 1Gi}, scopes: [Terminating]}
    - {quota: class, hard: {pods: "5"}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: Exists}]}}
  node-ports:
  - create: {service: web, type: NodePort, selector: null, ports: [{name: a, port: 80}, {name: b, port: 81}]}
  - create: {quota: q, hard: {services: "2", services.nodeports: "2", services.loadbalancers: "0"}}
  job-of-a-cronjob-is-refused:
  - create: [{quota: q, hard: {count/jobs.batch: "0"}}, {cronjob: nightly}]
  - due: cronjob/nightly
  replicaset-is-refused:
  - create: {deployment: web}
  - create: {quota: q, hard: {count/replicasets.apps: "1"}}
  - {image: deployment/web, to: v2}
  replicaset-is-refused-after-recreate:
  - create: {deployment: web, strategy: {type: Recreate}}
  - create: {quota: q, hard: {count/replicasets.apps: "1"}}
  - {image: deployment/web, to: v2}
  claim-of-a-statefulset-is-refused:
  - create: {quota: q, hard: {requests.storage: 1Mi}}
  - create:
      statefulset: db
      volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
