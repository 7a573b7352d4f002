apiVersion: v1
kind: Secret
metadata:
  name: database
stringData:
  PGPASSWORD: change-me
---
apiVersion: v1
kind: Service
metadata:
  name: database
spec:
  selector: {app: database}
  ports:
    - port: 5432
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: database
spec:
  serviceName: database
  selector:
    matchLabels: {app: database}
  template:
    metadata:
      labels: {app: database}
    spec:
      containers:
        - name: postgres
          image: hive.io/host:1
          envFrom:
            - secretRef: {name: database}
          volumeMounts:
            - {name: data, mountPath: /data}
          readinessProbe:
            tcpSocket: {port: 5432}
            periodSeconds: 1
          command: [/bin/sh, -ec]
          args:
            - |
              PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
              as_postgres="setpriv --reuid=postgres --regid=postgres --clear-groups"
              chown postgres /data
              if [ ! -d /data/db ]; then
                rm -rf /data/new
                $as_postgres sh -c 'echo "$PGPASSWORD" | initdb -D /data/new --auth=scram-sha-256 --pwfile=/dev/stdin --locale=C'
                echo "host all all all scram-sha-256" >>/data/new/pg_hba.conf
                echo "create table notes (text text)" | $as_postgres postgres --single -D /data/new
                mv /data/new /data/db
              fi
              exec $as_postgres postgres -D /data/db -c listen_addresses='*' -c unix_socket_directories=
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
