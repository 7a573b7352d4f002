# One pod, which runs in the guest if it can.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: solo
spec:
  selector:
    matchLabels: {app: solo}
  template:
    metadata:
      labels: {app: solo}
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions:
                  - {key: kubernetes.io/hostname, operator: In, values: [drone-1]}
      containers:
        - name: web
          image: hive.io/sample-web:1
