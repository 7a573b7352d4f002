apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: persistence
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 100Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: persistence
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: persistence}
  template:
    metadata:
      labels: {app: persistence}
    spec:
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: persistence}
      containers:
        - name: persistence
          image: hive.io/host:1
          volumeMounts:
            - {name: data, mountPath: /data}
          workingDir: /data
          command: [python3, -c]
          args:
            - |
              import http.server, pathlib

              class Files(http.server.SimpleHTTPRequestHandler):
                  def do_PUT(self):
                      body = self.rfile.read(int(self.headers["Content-Length"]))
                      pathlib.Path(self.translate_path(self.path)).write_bytes(body)
                      self.send_response(204)
                      self.end_headers()

              http.server.ThreadingHTTPServer(("", 8080), Files).serve_forever()
---
apiVersion: v1
kind: Service
metadata:
  name: persistence
spec:
  selector: {app: persistence}
  ports:
    - {port: 80, targetPort: 8080}
