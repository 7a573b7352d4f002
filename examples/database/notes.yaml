apiVersion: apps/v1
kind: Deployment
metadata:
  name: notes
spec:
  replicas: 2
  selector:
    matchLabels: {app: notes}
  template:
    metadata:
      labels: {app: notes}
    spec:
      containers:
        - name: notes
          image: hive.io/host:1
          envFrom:
            - secretRef: {name: database}
          env:
            - {name: PGHOST, value: database}
            - {name: PGUSER, value: postgres}
            - {name: PGCONNECT_TIMEOUT, value: "5"}
          readinessProbe:
            tcpSocket: {port: 8080}
            periodSeconds: 1
          command: [python3, -c]
          args:
            - |
              import http.server, subprocess

              class Notes(http.server.BaseHTTPRequestHandler):
                  def do_GET(self):
                      self.query("select text from notes")

                  def do_POST(self):
                      note = self.rfile.read(int(self.headers["Content-Length"])).decode()
                      self.query("insert into notes values (:'note')", f"--set=note={note}")

                  def query(self, statement, *options):
                      done = subprocess.run(["psql", "-Atq", "--set=ON_ERROR_STOP=1", *options], input=statement.encode(), capture_output=True)
                      self.send_response(200 if done.returncode == 0 else 503)
                      self.end_headers()
                      self.wfile.write(done.stdout + done.stderr)

              http.server.ThreadingHTTPServer(("", 8080), Notes).serve_forever()
---
apiVersion: v1
kind: Service
metadata:
  name: notes
spec:
  selector: {app: notes}
  ports:
    - {port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: notes
spec:
  rules:
    - host: notes.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: notes
                port: {number: 80}
