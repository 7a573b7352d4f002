# All that may differ from a recording. Each of `lines` is a regular expression for a whole line of a failure.
# `scenarios` narrows an entry by names, `steps` by the JSON of the steps, and `at` to one step.

# Hive differs on purpose. `documented` quotes docs/reference/compatibility.md.
deliberate:
- reason: Kubernetes waits silently for the claim. In Hive the pod would wait for ever, so it is told.
  documented: allocation for `resourceClaims`
  scenarios: scheduler/holds-a-pod-that-claims
  lines: ['adds Events: Pod a Warning FailedScheduling', 'adds Pod a: .*PodScheduled.*', 'adds Requests: UPDATE pods/status .*']
- reason: The Services themselves record which addresses are taken.
  documented: A Service gets no IPAddress object
  lines: ['lacks Requests: (CREATE|DELETE) ipaddresses .*']
- reason: kube-apiserver deletes them itself, past admission. In Hive the controller does.
  documented: Webhooks see the deletion of the others
  lines: ['adds Requests: DELETE endpoints by account endpoint-controller']
- reason: Kubernetes loses it by accident when it fills a slice anew.
  documented: A mirrored slice keeps its `generateName`
  scenarios: endpoints/mirror
  lines: ['adds EndpointSlice \S+: .*metadata.generateName.*']
- reason: Hive stores no nulls.
  documented: The empty lists of an EndpointSlice have no owner
  lines:
  - 'lacks EndpointSlice \S+: owner kube-controller-manager Update (endpoints|ports)'
- reason: In Kubernetes the server sets it, and in Hive the controller.
  documented: The binder owns a volume's `lastPhaseTransitionTime`
  lines: ['adds PersistentVolume \S+: owner kube-controller-manager Update/status status.lastPhaseTransitionTime']
- reason: Hive decides by the present state, in which they look like Endpoints that were written before their Service.
  documented: Endpoints that a user wrote stay
  scenarios: endpoints/manual-addresses
  lines: ['adds Endpoints db: .*', 'lacks Requests: DELETE endpoints .*']
- reason: A write of the pod would wake the scheduler at once, and it would ask the webhook without a pause.
  documented: A refused binding gives an event, but no condition
  scenarios: scheduler/binding-is-refused
  lines: ['lacks Pod a: .*PodScheduled.*', 'lacks Requests: UPDATE pods/status .*']
- reason: The next leader must know on which node the pod's room is reserved.
  documented: the condition `WaitingForVolumes`
  scenarios: volumes/provisioner-learns
  lines: ['adds Pod db: .*(PodScheduled|nominatedNodeName).*', 'adds Requests: UPDATE pods/status .*']
- reason: The controller checks the quota while it decides, so a write that cannot succeed costs no call.
  documented: Webhooks do not see a controller's object that a quota refuses
  steps: '"kind":"ResourceQuota"'
  lines: ['lacks Requests: CREATE (jobs|pods|persistentvolumeclaims) by account \S+']
- reason: The writes of one decision are one transaction, and are reviewed together.
  documented: also see the other writes of that decision
  steps: '"refuse":"CREATE (jobs|persistentvolumeclaims)"'
  lines: ['adds Requests: (UPDATE cronjobs/status|CREATE pods) by account (cronjob|statefulset)-controller']
- reason: Kubernetes makes the revision again after the garbage collector has deleted it.
  documented: A StatefulSet that is being deleted makes no revisions
  steps: '"delete":"statefulset/\w+","propagation":"Foreground"'
  lines: ['lacks ControllerRevision \S+: count 1']
- reason: Kubernetes forgets them with the stopped pod, so each suspension gives the index new tries.
  documented: An index keeps its failures over a suspension
  steps: '(?s)backoffLimitPerIndex.*"fail".*"suspend"'
  lines: ['\w+ Pod \S+: metadata.annotations.batch.kubernetes.io/job-index-failure-count \d']
- reason: "`hive rollback` saves a claim by removing its owner, which must not come back."
  documented: gets its owner at its creation and when the spec changes
  scenarios: statefulsets/retains-claims-after
  lines: ['lacks Requests: UPDATE persistentvolumeclaims by account statefulset-controller']
- reason: Kubernetes loses the owner when a patch of the Scale changes nothing.
  documented: a scale to the same number leaves the owner
  scenarios: ^seeds
  steps: '(?s)"(replicas|to)":(\d).*"scale":"\w+/a","to":\2'
  lines: ['adds \w+ a: owner user Update(/scale)? spec.replicas']
- reason: Kubernetes loses the owner only because it leaves a zero out of a Scale.
  documented: A scale to 0 takes `replicas`
  steps: '"to":0'
  lines: ['adds \w+ \S+: owner user Update/scale spec.replicas']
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
- reason: Kubernetes keeps the counts of the old template, which say that all pods are new.
  documented: A Deployment's status stays current while its ReplicaSet is refused
  scenarios: quotas/replicaset-is-refused|deployments/quota-refuses
  lines: ['\w+ Deployment \S+: .*status.(updatedReplicas|observedGeneration).*']
- reason: Kubernetes does not look at the DaemonSet after such a taint. It writes the same status after the next change of a pod.
  documented: A DaemonSet's status follows a `NoSchedule` taint at once
  scenarios: daemonsets/stays-on-a-tainted-node
  at: '2'
  lines: ['\w+ DaemonSet log: .*status.(\w+NumberScheduled|number(Available|Misscheduled|Ready)).*']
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
- reason: Kubernetes writes a slice without ports again, unchanged, whenever it looks at it.
  scenarios: endpoints/(name-hosts|pod-lacks)
  lines: ['lacks Requests: UPDATE endpointslices .*']
- reason: The binder says this if its periodic pass falls between the creation of a pod and the choice of its node.
  lines: ['lacks Events: PersistentVolumeClaim \S+ Normal WaitForPodScheduled']
- reason: The garbage collector can delete the pod of a deleted Job before the Job's controller has let it go. It then counts as failed.
  steps: '"delete":"(cron)?job/\w+","propagation":"Foreground"'
  lines:
  - 'lacks Job \S+: (status.failed \d|status.conditions\[\] .*type:FailureTarget\}|owner \S+ \S+ status.(failed|conditions))'
- reason: The same, after an earlier failure.
  steps: '(?s)"fail".*"delete":"job/\w+","propagation":"Foreground"'
  lines: ['adds Job \S+: status.failed 1']
- reason: The update of a new claim's owner can meet the volume controller's.
  scenarios: statefulsets/.*claims
  lines: ['lacks Events: StatefulSet db Warning FailedUpdate']
- reason: The controller of CronJobs can run between the removal of the last Job and that of its CronJob.
  steps: '"delete":"cronjob/\w+","propagation":"Foreground"'
  lines: ['lacks Events: CronJob \S+ Normal MissingJob']
- reason: The controller of CronJobs can see its own deletion of a Job before its own status.
  steps: 'JobsHistoryLimit":0|"Replace"'
  lines: ['lacks Events: CronJob \S+ Normal MissingJob']
- reason: kube-apiserver's repair loop reports this if it sees a new Service before its address.
  lines: ['\w+ Events: Service \S+ Warning ClusterIPNotAllocated']
