# The suite starts all of this on machine 2.
apiVersion: v1
kind: ConfigMap
metadata: {name: db}
data: {GREETING: hello}
---
# The database starts only if its init container has run since the machine's start.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 60
      volumes: [{name: memory, emptyDir: {medium: Memory}}]
      initContainers:
        - name: prepare
          image: local/shop:1
          command: [shop, prepare]
          envFrom: [{configMapRef: {name: db}}]
          volumeMounts: [{name: memory, mountPath: /memory}]
      containers:
        - name: db
          image: local/shop:1
          command: [shop, db]
          volumeMounts: [{name: data, mountPath: /data}, {name: memory, mountPath: /memory}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2, timeoutSeconds: 5}
          livenessProbe: {exec: {command: [test, -s, /memory/prepared]}, periodSeconds: 5, timeoutSeconds: 5}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], storageClassName: local, resources: {requests: {storage: 10Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 5432}]}
---
# Three Deployments whose pods a short gap must not replace.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files}
spec: {accessModes: [ReadWriteOnce], storageClassName: local, resources: {requests: {storage: 10Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: files}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: files}}
  template:
    metadata: {labels: {app: files}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
      containers: [{name: main, image: "local/shop:1", command: [sleep, 30d], volumeMounts: [{name: files, mountPath: /files}]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pinned}
spec:
  selector: {matchLabels: {app: pinned}}
  template:
    metadata: {labels: {app: pinned}}
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: {kubernetes.io/hostname: drone-2}
      containers: [{name: main, image: "local/shop:1", command: [sleep, 30d]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: patient}
spec:
  selector: {matchLabels: {app: patient}}
  template:
    metadata: {labels: {app: patient}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations:
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 300}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300}
      containers: [{name: main, image: "local/shop:1", command: [sleep, 30d]}]
