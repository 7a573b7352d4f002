covers: [JobController]
scenarios:
  counts-completions: [create: {job: work, completions: 3, parallelism: 2}, finish: pod/work, finish: pod/work, finish: pod/work]
  works-off-a-queue: [create: {job: work, parallelism: 2}, finish: pod/work, fail: pod/work]
  reaches-its-backoff-limit: [create: {job: work, backoffLimit: 1}, fail: pod/work, fail: pod/work]
  stops-the-other-pods-when-it-fails: [create: {job: work, parallelism: 2, backoffLimit: 0, image: graceful}, fail: pod/work]
  counts-restarts:
  - create: {job: work, backoffLimit: 2, podSpec: {restartPolicy: OnFailure}}
  - {unready: pod/work, restarts: 1}
  - {unready: pod/work, restarts: 2}
  is-not-completed-by-a-suspension: [create: {job: work, image: graceful}, suspend: job/work, resume: job/work, finish: pod/work]
  is-not-failed-by-a-suspension: [create: {job: work, parallelism: 2, backoffLimit: 0}, suspend: job/work, resume: job/work]
  begins-suspended: [create: {job: work, suspend: true}, resume: job/work]
  changes-its-parallelism:
  - create: {job: work, parallelism: 2, backoffLimit: 0}
  - {set: job/work, to: {parallelism: 1}}
  - {set: job/work, to: {parallelism: 3}}
  counts-a-deleted-pod-as-failed: [create: {job: work, backoffLimit: 0, image: graceful}, delete: pod/work]
  replaces-a-terminating-pod: [create: {job: work}, {delete: pod/work, until: status.active 1, wait: 11}]
  replaces-only-a-failed-pod: [create: {job: work, podReplacementPolicy: Failed}, delete: pod/work]
  misses-its-deadline: [create: {job: work}, {set: job/work, to: {activeDeadlineSeconds: 1}}]
  expires: [create: {job: work}, finish: pod/work, &expire {set: job/work, to: {ttlSecondsAfterFinished: 0}}]
  expires-under-a-foreign-manager:
  - create: {job: work, managedBy: example.com/queue}
  - patch: job/work
    sub: status
    with:
      status:
        startTime: &then "2020-01-01T00:00:00Z"
        completionTime: *then
        conditions: [{type: SuccessCriteriaMet, status: "True"}, {type: Complete, status: "True", lastTransitionTime: *then}]
  - *expire
  counts-indexes:
  - create: &indexed {job: work, completionMode: Indexed, completions: 3, parallelism: 3}
  - finish: pod/work-2
  - fail: pod/work-1
  - finish: pod/work-0
  drops-indexes: [create: *indexed, finish: pod/work-1, {set: job/work, to: {completions: 1, parallelism: 1}}]
  limits-failures-of-each-index:
  - create: {<<: *indexed, completions: 2, backoffLimitPerIndex: 1}
  - fail: pod/work-0
  - fail: pod/work-0
  - finish: pod/work-1
  limits-failed-indexes: [create: {<<: *indexed, backoffLimitPerIndex: 0, maxFailedIndexes: 0}, fail: pod/work-1]
  succeeds-by-policy: [create: {<<: *indexed, successPolicy: {rules: [{succeededIndexes: "0"}]}}, finish: pod/work-0]
  fails-by-exit-code:
  - create: {job: work, podFailurePolicy: {rules: [{action: FailJob, onExitCodes: &code {operator: In, values: [42]}}]}}
  - {fail: pod/work, code: 42}
  ignores-an-exit-code-of-an-index:
  - create: {<<: *indexed, completions: 1, backoffLimitPerIndex: 1, podFailurePolicy: {rules: [{action: Ignore, onExitCodes: *code}]}}
  - {fail: pod/work, code: 42}
  remembers-failures-of-a-deleted-pod:
  - create: {<<: *indexed, completions: 1, backoffLimitPerIndex: 1, podReplacementPolicy: Failed}
  - delete: pod/work
  - fail: pod/work
  ignores-an-eviction:
  - create: {job: work, backoffLimit: 0, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]}}
  - evict: pod/work
  orphans-its-pods: [create: {job: work}, {delete: job/work, propagation: Orphan}]
  is-deleted-in-the-foreground: [create: {job: work}, {delete: job/work, propagation: Foreground}]
  shows-that-pods-are-refused: [refuse: CREATE pods, create: {job: work}]
