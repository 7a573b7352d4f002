# The short form. It knows name, namespace, hostNetwork and containers.
version: v0
name: clock
containers:
  - name: clock
    image: hive.io/host:1
    command: [/bin/sh, -c, 'trap exit TERM; while :; do echo "it is $(date +%T)"; sleep 1; done']
