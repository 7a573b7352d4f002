# The Compose project of the samples. Never change it, because the tests apply it to what earlier programs made of it.
name: project
services:
  web:
    image: hive.io/sample-web:1
    expose: ["8080"]
    stop_grace_period: 1s
  keeper:
    image: hive.io/host:1
    command: [/bin/sh, -c, "echo $$WORD >> /data/words; cat /data/words; exec sleep 86400"]
    environment: {WORD: "${WORD}"}
    volumes: ["data:/data:nocopy"]
    restart: always
    stop_grace_period: 1s
volumes:
  data:
