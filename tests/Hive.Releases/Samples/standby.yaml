# A claim of the class standby, and a pod that prints one line for each of its starts. PART becomes the name of their namespace.
apiVersion: v1
kind: Namespace
metadata: {name: PART}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: PART}
spec: {storageClassName: standby, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: keeper, namespace: PART}
spec:
  selector: {matchLabels: {app: keeper}}
  template:
    metadata: {labels: {app: keeper}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
      containers:
        - name: main
          image: hive.io/host:1
          command: [/bin/sh, -c, "echo $NODE >> /data/starts; sync -f /data; cat /data/starts; exec sleep 86400"]
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          volumeMounts: [{name: data, mountPath: /data}]
