services:
  web:
    image: shop:${TAG:-1}
    deploy: {replicas: 3}
    secrets: [session_key]
    depends_on:
      db: {condition: service_healthy}
    x-hive: {host: shop.test, port: 8080}
  db:
    image: shop-db:1
    volumes: [orders:/data]
    healthcheck: {test: [CMD, pg_isready, --host=127.0.0.1], interval: 2s}
  worker:
    image: shop-db:1
    command: [shop, worker]
    volumes: [invoices:/data]
volumes:
  orders:
  invoices:
secrets:
  session_key: {file: session_key.txt}
