# The Ingress gets a certificate. The pod fits no node, which causes an alert.
apiVersion: v1
kind: Namespace
metadata: {name: PART}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: site, namespace: PART}
spec:
  ingressClassName: hive
  tls: [{hosts: [www.sample.test], secretName: site}]
  rules:
    - host: www.sample.test
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: site, port: {number: 80}}}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: site, namespace: PART}
spec:
  selector: {matchLabels: {app: site}}
  template:
    metadata: {labels: {app: site}}
    spec: {nodeSelector: {disk: none}, containers: [{name: main, image: "hive.io/sample-web:1"}]}
