covers: [NamespaceContentsController]
scenarios:
  whole-manifests-of-every-workload:
  - create: {quota: all, hard: {pods: 100, services: 5, count/jobs.batch: 9}}
  - create:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, labels: {own: label}, annotations: {own: annotation}}
      spec:
        replicas: 1
        selector: {matchLabels: {app: web}}
        template: {metadata: {labels: {app: web}}, spec: &spec {containers: [{name: a, image: a, args: ["<&>"], ports: [{name: http, containerPort: 80}]}]}}
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: bad}
      spec:
        selector: {matchLabels: {app: bad}}
        template: {metadata: {labels: {app: bad}}, spec: {<<: *spec, serviceAccountName: none}}
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db, annotations: {kubernetes.io/change-cause: first}}
      spec:
        replicas: 2
        serviceName: db
        podManagementPolicy: Parallel
        selector: {matchLabels: {app: db}}
        template: {metadata: {labels: {app: db}}, spec: *spec}
        volumeClaimTemplates: [{metadata: {name: v}, spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: ds, annotations: {kubernetes.io/change-cause: first}}
      spec: {selector: {matchLabels: {app: ds}}, template: {metadata: {labels: {app: ds}}, spec: *spec}}
    - {apiVersion: v1, kind: ReplicationController, metadata: {name: rc}, spec: {template: {metadata: {labels: {app: rc}}, spec: *spec}}}
    - {apiVersion: batch/v1, kind: Job, metadata: {name: job}, spec: {template: &once {spec: {<<: *spec, restartPolicy: Never}}}}
    - {apiVersion: batch/v1, kind: Job, metadata: {name: idx}, spec: {completions: 1, completionMode: Indexed, backoffLimitPerIndex: 1, template: *once}}
    - {apiVersion: batch/v1, kind: Job, metadata: {name: "off"}, spec: {suspend: true, template: *once}}
    - {apiVersion: v1, kind: Service, metadata: {name: web, labels: {own: label}}, spec: {selector: {app: none}, ports: [{name: a, port: 1, targetPort: http}]}}
    - {apiVersion: v1, kind: Service, metadata: {name: db}, spec: {clusterIP: None, selector: {app: none}, ports: [{port: 1}]}}
  - {ready: pod/db, all: true}
  - create: {pdb: db, maxUnavailable: 1}
  - finish: pod/job
  - finish: pod/idx
  - {set: deployment/web, to: &edit {template: {spec: {terminationGracePeriodSeconds: 3000}}}}
  - {set: daemonset/ds, to: *edit}
  - {set: statefulset/db, to: *edit}
  a-budget-protects-the-pods-of-an-operator:
  - create: {herd: db, replicas: 2}
  - create:
    - pod: db-0
      metadata: &member
        labels: {app: db}
        ownerReferences: [{apiVersion: scenarios.test/v1, kind: Herd, name: db, uid: $uid(herd/db), controller: true}]
    - {pod: db-1, metadata: *member}
  - create: {pdb: db, maxUnavailable: 1}
  - evict: pod/db-0
  - evict: pod/db-1
  an-apply-hands-the-replicas-to-the-autoscaler:
  - apply: {deployment: web, replicas: 1}
  - metrics: {queue: 3}
  - create: {hpa: web, minReplicas: 3, metrics: [{type: External, external: {metric: {name: queue}, target: {type: AverageValue, averageValue: 1}}}]}
  - {apply: {deployment: web, replicas: 1}, mayFail: true}
  - apply: {deployment: web}
  a-network-policy-outlives-the-pods-of-its-namespace:
  - create: [{pod: web, image: slow}, {networkpolicy: closed}]
  - {delete: namespace/$ns, wait: 8}
