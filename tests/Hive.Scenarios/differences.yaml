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
- reason: Admission counts the objects themselves, so no quota is charged for an object that is then refused.
  documented: Only the controller writes the status of a quota
  lines: ['lacks Requests: UPDATE resourcequotas/status by system:apiserver .*', '\w+ ResourceQuota \S+: owner kube-\S+ Update/status status.used.*']
- reason: A controller learns of a full quota while it plans.
  documented: Webhooks do not see a controller's object that a quota refuses
  scenarios: quotas/.*-is-refused
  lines: ['lacks Requests: CREATE (jobs|persistentvolumeclaims) by account .*']
- reason: Kubernetes keeps the counts of the old template, which say that all pods are new.
  documented: A Deployment's status stays current while its ReplicaSet is refused
  scenarios: quotas/replicaset-is-refused
  lines: ['\w+ Deployment \S+: .*status.(updatedReplicas|observedGeneration).*']
- reason: Hive's controllers have no log that a user could read.
  documented: A refusal that Kubernetes only logs gives a warning
  scenarios: (namespaces|owners)/.*refused
  lines: ['adds Events: \w+ \S+ Warning Failed(Create|Update|Delete)']
- reason: Kubernetes says that all content is removed while it waits for pods.
  documented: The conditions of a terminating namespace count its pods
  lines:
  - 'adds Namespace \S+: status.conditions.* \S+status:True,type:Namespace(Content|Finalizers)Remaining}'
  - 'lacks Namespace \S+: status.conditions.* \S+status:False,type:Namespace(Content|Finalizers)Remaining}'
- reason: It would change nothing.
  documented: A deletion is not requested twice
  scenarios: nodes/deleted-pod
  lines: ['lacks Requests: DELETE pods by account pod-garbage-collector']
- reason: Hive's objects do not tell an empty list from a missing one.
  documented: An empty list in a creation has no owner
  lines: ['lacks ClusterRole \S+: owner user Update rules']

# Two runs of Kubernetes differ.
chance:
- reason: On a busy machine, a call for metrics can time out. The next one must then succeed.
  lines: ['adds Events: HorizontalPodAutoscaler \S+ Warning Failed(Get\w+Metric|ComputeMetricsReplicas)']
- reason: Kubernetes' autoscaler reports a conflict if its cache is behind.
  lines: ['\w+ Events: HorizontalPodAutoscaler \S+ Warning FailedUpdateStatus']
- reason: kube-apiserver's repair loop reports this if it sees a new Service before its address.
  lines: ['\w+ Events: Service \S+ Warning ClusterIPNotAllocated']
