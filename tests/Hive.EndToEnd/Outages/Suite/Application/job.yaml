# Each round has a Job with one pod on each machine. The pods end when the database has a row with the Job's name.
apiVersion: batch/v1
kind: Job
metadata: {name: JOB}
spec:
  completionMode: Indexed
  completions: 3
  parallelism: 3
  backoffLimitPerIndex: 6
  ttlSecondsAfterFinished: 60
  template:
    metadata: {labels: {app: job, tier: inside}}
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {job-name: JOB}}}}
      containers: [{name: main, image: "local/shop:1", command: [shop, job, JOB]}]
