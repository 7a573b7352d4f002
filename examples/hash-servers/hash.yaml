apiVersion: apps/v1
kind: Deployment
metadata:
  name: hash
spec:
  replicas: 3
  selector:
    matchLabels: {app: hash}
  template:
    metadata:
      labels: {app: hash}
    spec:
      containers:
        - name: hash
          image: hive.io/host:1
          readinessProbe:
            tcpSocket: {port: 8080}
            periodSeconds: 1
          command: [python3, -c]
          args:
            - |
              import hashlib, http.server
              from urllib.request import Request, urlopen

              class Hashes(http.server.BaseHTTPRequestHandler):
                  def do_POST(self):
                      text = self.rfile.read(int(self.headers["Content-Length"]))
                      digest = hashlib.sha256(text).hexdigest()
                      urlopen(Request(f"http://persistence/{digest}", text, method="PUT"), timeout=5)
                      self.answer(digest.encode())

                  def do_GET(self):
                      self.answer(urlopen(f"http://persistence{self.path}", timeout=5).read())

                  def answer(self, body):
                      self.send_response(200)
                      self.end_headers()
                      self.wfile.write(body + b"\n")

              http.server.ThreadingHTTPServer(("", 8080), Hashes).serve_forever()
---
apiVersion: v1
kind: Service
metadata:
  name: hash
spec:
  type: NodePort
  selector: {app: hash}
  ports:
    - {port: 80, targetPort: 8080, nodePort: 30081}
