apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: pages}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: shop, labels: {app: shop}}
spec:
  securityContext: {runAsUser: 1000, runAsGroup: 1000}
  volumes: [{name: pages, persistentVolumeClaim: {claimName: pages}}]
  containers:
    - name: main
      image: 127.0.0.1:5000/shop:2
      resources: {limits: {memory: 128Mi}}
      volumeMounts: [{name: pages, mountPath: /srv/pages}]
      command:
        - sh
        - -c
        - |
          report() {
            echo "user `id -u`, umask `umask`"
            echo "token `head -c 3 /var/run/secrets/kubernetes.io/serviceaccount/token`"
            grep -q shop /etc/hosts && echo "hosts are readable"
            until nc -w 2 kubernetes.default.svc.cluster.local 443 -e true 2>/dev/null; do sleep 0.2; done
            echo "API is reached"
            echo "image has" `ls /app`
            rm -r /app/cache && mkdir /app/cache && echo "new folder has [`ls /app/cache`]"
            cd /data/base && echo "volume exists"
          }
          report >/srv/pages/index.html 2>&1
          exec httpd -f -p 8080 -h /srv/pages
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {selector: {app: shop}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop}
spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: mistake}
spec:
  restartPolicy: Never
  containers: [{name: main, image: "127.0.0.1:5000/shop:2", command: [/nothing]}]
