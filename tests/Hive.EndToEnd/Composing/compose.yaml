name: shop
services:
  web:
    build: .
    image: shop
    user: clerk
    command: httpd -f -p 8000 -h /www
    stop_signal: SIGKILL
    ports: ["8080:8000"]
    x-hive: {host: shop.test, tls: false}
    networks: [front, back]
    environment: {WORD: $WORD}
    secrets: [key]
    volumes: ["./settings:/settings:ro"]
    depends_on:
      setup: {condition: service_completed_successfully}
  setup:
    image: shop
    command: wget -q -O - http://order_db:9000/stock
    networks: [back]
    restart: on-failure
    depends_on:
      order_db: {condition: service_healthy}
  order_db:
    image: store
    user: "1000"
    command: httpd -f -p 9000 -h /data
    stop_signal: SIGKILL
    container_name: db.inner
    networks: [back]
    healthcheck: {test: "wget -q -O - http://127.0.0.1:9000/stock", interval: 1s}
    volumes: ["orders:/data", "./uploads:/uploads"]
  stranger:
    image: store
    command: sleep 3600
    stop_signal: SIGKILL
    networks: [front]
networks: {front: , back: {internal: true}}
volumes: {orders: }
secrets:
  key: {environment: WORD}
