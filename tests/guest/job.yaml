# A Job in the guest whose program ends with 0 when it is stopped.
apiVersion: batch/v1
kind: Job
metadata:
  name: long
spec:
  template:
    spec:
      restartPolicy: Never
      nodeSelector: {kubernetes.io/hostname: drone-1}
      containers:
        - name: work
          image: hive.io/host:1
          command: [sh, -c, "trap 'exit 0' TERM; echo working; sleep 99999 & wait"]
