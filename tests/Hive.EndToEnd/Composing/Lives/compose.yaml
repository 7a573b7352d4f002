# The project of the suite "lives". Most of its services have no key restart, as in many published files.
name: site
services:
  web:
    image: ${REGISTRY}/programs:1
    command: [nginx, -c, /settings/nginx.conf]
    restart: unless-stopped
    ports: ["8081:80"]
    volumes: ["./settings:/settings:ro", "./site:/www:ro"]
    depends_on: [php]
  php:
    image: ${REGISTRY}/app:${TAG}
    command: [php-fpm8.2, -F, -n, -y, /app/php-fpm.conf, -d, extension=pgsql, -d, extension=mysqlnd, -d, extension=mysqli]
    pull_policy: ${PULL_POLICY}
    scale: ${REPLICAS}
    environment: {VARIABLE: "${VARIABLE}", CACHE_PASSWORD: "${CACHE_PASSWORD}"}
    healthcheck: {test: "netstat -ltn | grep -q :9000", interval: 1s}
    depends_on:
      db: {condition: service_healthy}
      maria: {condition: service_healthy}
      cache: {condition: service_healthy}
  db:
    image: ${REGISTRY}/programs:1
    user: "999"
    stop_signal: SIGINT
    command:
      - sh
      - -ec
      - |
        [ -e /data/db/ready ] || {
          initdb -U postgres -D /data/db
          echo 'host all all all trust' >>/data/db/pg_hba.conf
          echo 'create table orders (); create table runs ()' | postgres --single -D /data/db postgres
          : >/data/db/ready
          sync
        }
        exec postgres -D /data/db -h '*' -k /tmp
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s}
    volumes: ["data:/data"]
  maria:
    image: ${REGISTRY}/programs:1
    user: "999"
    command:
      - sh
      - -ec
      - |
        server='mariadbd --no-defaults --datadir=/data/maria --skip-grant-tables --innodb-log-file-size=4M --innodb-buffer-pool-size=16M'
        [ -e /data/maria/ready ] || {
          mkdir -p /data/maria
          printf 'create database shop;\ncreate table shop.orders (n int);\n' | $$server --bootstrap
          : >/data/maria/ready
          sync
        }
        exec $$server --socket=/tmp/maria --skip-name-resolve
    healthcheck: {test: "netstat -ltn | grep -q :3306", interval: 2s}
    volumes: ["data:/data"]
  cache:
    image: ${REGISTRY}/programs:1
    command: [redis-server, --requirepass, "${CACHE_PASSWORD}", --save, ""]
    healthcheck: {test: [CMD, redis-cli, -e, -a, "${CACHE_WORD}", ping], interval: 2s}
    restart: always
  seed:
    image: ${REGISTRY}/programs:1
    command: [psql, -h, db, -U, postgres, -c, insert into runs default values]
    depends_on:
      db: {condition: service_healthy}
    profiles: [seeded]
volumes:
  data:
