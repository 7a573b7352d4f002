apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shell}
spec:
  selector: {matchLabels: {app: shell}}
  template:
    metadata: {labels: {app: shell}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: main, image: "hive.io/host:1", command: [sleep, "3600"], resources: {requests: {cpu: 100m}}}]
