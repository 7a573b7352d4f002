covers: [SchedulerController]
scenarios:
  waits-for-room:
  - nodes: 1
  - &first {create: {pod: a, container: &large {resources: {requests: {cpu: "600"}}}}}
  - create: {pod: b, container: *large}
  - &free {delete: pod/a, grace: 0, wait: 3}
  counts-the-amounts-of-a-pod:
  - nodes: 1
  - create: {pod: a, resources: {limits: {cpu: "600", memory: 1Gi}}}
  - create: {pod: b, resources: {requests: {cpu: "600"}}, metadata: &alike {labels: {app: a}}}
  - create: {pod: c, resources: {requests: {cpu: "300"}}, metadata: *alike}
  - *free
  waits-for-a-label: [nodes: 2, create: {pod: a, nodeSelector: {disk: fast}}, {label: node/$ns-n2, with: {disk: fast}, wait: 3}]
  waits-for-a-toleration:
  - nodes: 1
  - {set: node/$ns-n1, to: {taints: [{key: a, effect: NoSchedule}]}}
  - create: {pod: a}
  - {patch: pod/a, with: [{op: add, path: /spec/tolerations/-, value: {key: a, operator: Exists}}], wait: 3}
  waits-for-a-gate: [create: {pod: a, schedulingGates: [{name: a}]}, {set: pod/a, to: {schedulingGates: null}}]
  waits-for-a-host-port:
  - nodes: 1
  - create: {pod: a, container: &port {ports: [{containerPort: 80, hostPort: 80}]}}
  - create: {pod: b, container: *port}
  - *free
  leaves-pods-to-other-schedulers: [create: {pod: a, schedulerName: other}]
  follows-affinities:
  - nodes: 2
  - create: {pod: a, nodeName: $ns-n2}
  - create:
      pod: near
      affinity:
        podAffinity: &term
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: a}}}]
  - create: {pod: far, affinity: {podAntiAffinity: *term}}
  spreads-by-own-labels:
  - nodes: 2
  - create: [{pod: a, nodeName: $ns-n1}, {pod: x, nodeName: $ns-n2}, {pod: z, nodeName: $ns-n2}]
  - create:
      pod: b
      metadata: *alike
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {}, matchLabelKeys: [app]}
  preempts:
  - nodes: 1
  - create: {priority: $ns}
  - *first
  - {create: &urgent {pod: b, priorityClassName: $ns, container: *large}, hold: true}
  - *free
  does-not-preempt-for-a-patient-pod: [nodes: 1, create: {priority: $ns, preemptionPolicy: Never}, *first, create: *urgent]
  holds-a-pod-that-claims-a-device: [create: {pod: a, resourceClaims: [{name: gpu, resourceClaimName: gpu}]}]
  binding-is-refused: [refuse: CREATE pods/binding, create: {pod: a}]
