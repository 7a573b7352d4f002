covers: [DaemonSetController]
scenarios:
  follows-new-nodes: [nodes: 1, &log {create: {daemonset: log}}, create: {node: $ns-n2}]
  follows-labels: [nodes: 2, *log, {label: node/$ns-n1, with: {pool: none}}, {label: node/$ns-n1, with: {pool: $ns}}]
  runs-on-a-cordoned-node: [nodes: 1, {set: node/$ns-n1, to: {unschedulable: true}}, *log]
  stays-on-a-tainted-node-but-does-not-return:
  - nodes: 1
  - *log
  - &taint {set: node/$ns-n1, to: {taints: [{key: gpu, effect: NoSchedule}]}}
  - delete: pod/log
  tolerates-a-taint: [nodes: 1, *taint, create: {daemonset: log, podSpec: {hostNetwork: true, tolerations: [{key: gpu, operator: Exists}]}}]
  rolls-out-and-back: [*log, &v2 {image: daemonset/log, to: v2}, {image: daemonset/log, to: v1}]
  surges: [create: {daemonset: log, updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}, *v2, delete: pod/log]
  updates-the-unready-pod-first: [nodes: 2, *log, unready: pod/log, *v2]
  updates-on-delete: [create: {daemonset: log, updateStrategy: {type: OnDelete}}, *v2, delete: pod/log]
  replaces-pods-that-ended: [*log, fail: pod/log, finish: pod/log]
  limits-its-history: [create: {daemonset: log, revisionHistoryLimit: 1}, *v2, {image: daemonset/log, to: v3}]
  adopts-what-it-orphaned: [*log, {delete: daemonset/log, propagation: Orphan}, *log]
  shows-that-pods-are-refused: [refuse: CREATE pods, *log]
