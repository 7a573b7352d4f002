# The objects of a sample. PART becomes the name of each part.
apiVersion: v1
kind: Namespace
metadata: {name: PART}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: item, namespace: PART, labels: {colour: blue}, annotations: {note: "grüß dich"}}
data: {sky: blue}
binaryData: {bytes: AAEC/w==}
---
apiVersion: v1
kind: Secret
metadata: {name: item, namespace: PART}
stringData: {word: only-a-sample}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: item, namespace: PART}
---
apiVersion: v1
kind: Service
metadata: {name: item, namespace: PART}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: item, namespace: PART}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: "hive.io/sample-web:1", resources: {requests: {cpu: 10m, memory: 16Mi}}}]
---
# Prints one line for each of its starts.
apiVersion: v1
kind: Pod
metadata: {name: keeper, namespace: PART}
spec:
  terminationGracePeriodSeconds: 1
  tolerations: [{operator: Exists}]
  volumes: [{name: data, emptyDir: {}}]
  containers:
    - name: main
      image: hive.io/host:1
      command: [/bin/sh, -c, "echo started >> /data/starts; cat /data/starts; exec sleep 86400"]
      volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Pod
metadata: {name: once, namespace: PART}
spec:
  restartPolicy: Never
  tolerations: [{operator: Exists}]
  containers: [{name: main, image: "hive.io/host:1", command: [/bin/sh, -c, "cat /proc/sys/kernel/random/uuid; exit 3"]}]
