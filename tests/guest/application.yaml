# Beside the example Deployment: a pod with a volume, and a pod that a policy closes.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ledger
spec:
  serviceName: ledger
  selector:
    matchLabels: {app: ledger}
  template:
    metadata:
      labels: {app: ledger}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: ledger
          image: hive.io/host:1
          command: [sleep, infinity]
          resources:
            limits: {memory: 128Mi}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Mi}
---
apiVersion: v1
kind: Pod
metadata:
  name: closed
  labels: {app: closed}
spec:
  containers:
    - name: web
      image: hive.io/sample-web:1
      readinessProbe:
        httpGet: {path: /, port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: closed
spec:
  selector: {app: closed}
  ports:
    - {port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: closed
spec:
  podSelector:
    matchLabels: {app: closed}
  policyTypes: [Ingress]
