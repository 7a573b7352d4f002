# All that may differ from a recording. Each of `lines` is a regular expression for a whole line of a failure. `scenarios` narrows an entry.

# Hive differs on purpose. `documented` quotes docs/reference/compatibility.md.
deliberate:
- reason: The status of the object says the same.
  documented: no event `FailedBinding`
  lines: ['lacks Events: PersistentVolumeClaim \S+ Normal FailedBinding']
- reason: It serves only a metric of kube-proxy.
  documented: no annotation `last-change-trigger-time`
  lines: ['lacks Endpoint(s|Slice) \S+: .*endpoints.kubernetes.io/last-change-trigger-time.*']
- reason: Stopping pods still take room, and the next version of Kubernetes counts them too.
  documented: "`terminatingReplicas`"
  lines: ['adds (Deployment|ReplicaSet) \S+: (status.terminatingReplicas \d+|owner \S+ \S+ status.terminatingReplicas)']
- reason: The queens and the drone must agree on it while they cannot talk.
  documented: the annotation `hive.io/fenced`
  lines: ['adds Pod \S+: metadata.annotations.hive.io/fenced false']

# Two runs of Kubernetes differ.
chance:
- reason: kube-apiserver's repair loop reports this if it sees a new Service before its address.
  lines: ['\w+ Events: Service \S+ Warning ClusterIPNotAllocated']
