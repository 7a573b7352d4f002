covers: [NodeLivenessController, NodeIpamController, TaintEvictionController, PodGcController]
parts:
- &evict {set: node/$ns-n1, to: {taints: [{key: broken, effect: NoExecute}]}}
scenarios:
  taint-evicts:
  - nodes: 1
  - create: [{pod: leaves}, {pod: stays, tolerations: [{key: broken, operator: Exists}]}]
  - *evict
  toleration-ends:
  - nodes: 1
  - create: {pod: web, tolerations: [{key: broken, operator: Exists, effect: NoExecute, tolerationSeconds: 1}]}
  - *evict
  toleration-lasts:
  - nodes: 1
  - create: {pod: web, tolerations: [{key: broken, operator: Exists, effect: NoExecute, tolerationSeconds: 9000}]}
  - *evict
  - create: {configmap: later}
  cordon:
  - nodes: 1
  - {set: node/$ns-n1, to: {unschedulable: true}}
  - create: {pod: web}
  - {set: node/$ns-n1, to: {unschedulable: false}}
  pressure:
  - nodes: 1
  - {patch: node/$ns-n1, sub: status, strategic: true, with: {status: {conditions: [{type: DiskPressure, status: "True"}]}}}
  - {patch: node/$ns-n1, sub: status, strategic: true, with: {status: {conditions: [{type: DiskPressure, status: "False"}]}}}
  deleted-pod-without-a-node-fails:
  - create: {pod: web, schedulerName: none, metadata: {finalizers: [scenarios.test/hold]}}
  - {delete: pod/web, until: status.phase Failed}
