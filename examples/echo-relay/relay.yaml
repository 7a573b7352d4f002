apiVersion: apps/v1
kind: Deployment
metadata:
  name: relay
spec:
  selector:
    matchLabels: {app: relay}
  template:
    metadata:
      labels: {app: relay}
    spec:
      containers:
        - name: relay
          image: hive.io/host:1
          # "echo" is the name of the other Service.
          command: [socat, -t5, "TCP-LISTEN:7000,fork,reuseaddr", "TCP:echo:7000"]
---
apiVersion: v1
kind: Service
metadata:
  name: relay
spec:
  type: NodePort
  selector: {app: relay}
  ports:
    - port: 7000
      nodePort: 30070
