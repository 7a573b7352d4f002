# A claim, and a pod that writes to it and ends. PART becomes the name of their namespace.
apiVersion: v1
kind: Namespace
metadata: {name: PART}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: PART}
spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: writer, namespace: PART}
spec:
  restartPolicy: Never
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
    - name: main
      image: hive.io/host:1
      command: [/bin/sh, -c, "echo rows of PART > /data/rows"]
      volumeMounts: [{name: data, mountPath: /data}]
