apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: registry-proxy
spec:
  selector:
    matchLabels: {app: registry-proxy}
  template:
    metadata:
      labels: {app: registry-proxy}
    spec:
      hostNetwork: true
      # Without this, a pod in the host's network cannot resolve the names of Services.
      dnsPolicy: ClusterFirstWithHostNet
      containers:
        - name: proxy
          image: hive.io/host:1
          command: [socat, "TCP-LISTEN:5001,bind=127.0.0.1,fork,reuseaddr", "TCP:registry:5000"]
