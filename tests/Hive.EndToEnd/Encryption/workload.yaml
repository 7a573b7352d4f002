# The pods answer with their names, so each answer has the word that the capture looks for.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: confidential}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - {name: web, image: "hive.io/sample-web:1", ports: [{containerPort: 8080, hostPort: 8081}]}
        - {name: shell, image: "hive.io/host:1", command: [sh, -c, "echo confidential log; exec sleep infinity"]}
---
apiVersion: v1
kind: Pod
metadata: {name: far, labels: {app: far}}
spec:
  nodeName: drone-2
  terminationGracePeriodSeconds: 1
  containers: [{name: web, image: "hive.io/sample-web:1", env: [{name: POD_NAME, value: confidential}]}]
---
apiVersion: v1
kind: Service
metadata: {name: far}
spec: {type: LoadBalancer, clusterIP: 10.43.0.80, selector: {app: far}, ports: [{port: 8080, nodePort: 30080}]}
---
apiVersion: v1
kind: Pod
metadata: {name: host, labels: {app: host}}
spec:
  nodeName: drone-2
  hostNetwork: true
  terminationGracePeriodSeconds: 1
  containers: [{name: web, image: "hive.io/sample-web:1", env: [{name: POD_NAME, value: confidential}]}]
---
apiVersion: v1
kind: Service
metadata: {name: host}
spec: {type: NodePort, clusterIP: 10.43.0.81, selector: {app: host}, ports: [{port: 8080, nodePort: 30081}]}
---
apiVersion: v1
kind: Pod
metadata: {name: guarded, labels: {app: guarded}}
spec:
  nodeName: drone-2
  terminationGracePeriodSeconds: 1
  containers: [{name: web, image: "hive.io/sample-web:1", env: [{name: POD_NAME, value: confidential}]}]
---
apiVersion: v1
kind: Service
metadata: {name: guarded}
spec: {type: NodePort, clusterIP: 10.43.0.82, selector: {app: guarded}, ports: [{port: 8080, nodePort: 30082}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: guarded}
spec:
  podSelector: {matchLabels: {app: guarded}}
  ingress: [{from: [{namespaceSelector: {}, podSelector: {matchLabels: {app.kubernetes.io/name: hive-ingress}}}]}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: all}
spec:
  rules:
    - http:
        paths:
          - {path: /far, pathType: Prefix, backend: {service: {name: far, port: {number: 8080}}}}
          - {path: /host, pathType: Prefix, backend: {service: {name: host, port: {number: 8080}}}}
          - {path: /guarded, pathType: Prefix, backend: {service: {name: guarded, port: {number: 8080}}}}
