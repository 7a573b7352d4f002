apiVersion: v1
kind: ConfigMap
metadata:
  name: registry
data:
  config.yml: |
    version: 0.1
    storage:
      filesystem: {rootdirectory: /data}
    http:
      addr: :5000
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: registry
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: v1
kind: ReplicationController
metadata:
  name: registry
spec:
  replicas: 1
  selector: {app: registry}
  template:
    metadata:
      labels: {app: registry}
    spec:
      volumes:
        - name: config
          configMap: {name: registry}
        - name: data
          persistentVolumeClaim: {claimName: registry}
      containers:
        - name: registry
          image: hive.io/host:1
          command: [docker-registry, serve, /config/config.yml]
          volumeMounts:
            - {name: config, mountPath: /config}
            - {name: data, mountPath: /data}
          readinessProbe:
            httpGet: {path: /v2/, port: 5000}
            periodSeconds: 1
---
apiVersion: v1
kind: Service
metadata:
  name: registry
spec:
  selector: {app: registry}
  ports:
    - port: 5000
