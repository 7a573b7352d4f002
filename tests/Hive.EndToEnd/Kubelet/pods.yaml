# Pods that run on a kubelet and on a drone. Their restartPolicy is Never, unless they say otherwise.
#   metadata, pod   fields of the metadata and of the spec
#   main            fields of the first container. `script` runs in a shell that knows functions.sh
#   init, others    further containers by name
#   steps           what the client does. By default it waits for the pod's end
#     until: PATTERN     waits for such a line, in the form of answers.txt
#     serving: NAME      waits until the container has called `serve`
#     exec: SCRIPT       LONG_TEXT stands for 20,000 characters
#     delete: SECONDS    deletes the pod with this grace period, and waits until it is gone
#     patch, status, resize, ephemeralcontainers: PATCH

# Commands and variables
- name: image-command
- name: arguments-only
  main: {args: [one, "$(A)", "$$(A)", "$(MISSING)", "$(FROM_IMAGE)", "$(A"], env: [{name: A, value: a}]}
- name: defaults
  main: {script: "env | sort; names; rights; ls /dev; stat -c '%n %a %u:%g' / /etc/hosts /etc/resolv.conf /dev/termination-log /dev/shm"}
- name: variables-from-objects
  main:
    command: [sh, -c, "busybox tr '\\0' '\\n' </proc/1/environ | grep -v KUBERNETES | sort"]
    envFrom:
    - configMapRef: {name: settings}
    - secretRef: {name: login}
    - {prefix: P_, secretRef: {name: login}}
    - configMapRef: {name: absent, optional: true}
- name: variable-order
  main:
    script: variables
    env:
    - {name: A, value: "$(B)"}
    - {name: B, value: "$(KUBERNETES_SERVICE_PORT)"}
    - {name: C, value: "$(A)-$(B)-$$(B)"}
    - {name: FROM_IMAGE, value: pod}
    - {name: HOSTNAME, value: other}
    - {name: D, valueFrom: {configMapKeyRef: {name: settings, key: absent, optional: true}}}
- name: downward-variables
  metadata: {labels: {app: shop}}
  main:
    script: variables
    resources: {limits: {cpu: 1500m, memory: 100M}, requests: {cpu: 10m}}
    env:
    - {name: APP, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
    - {name: ABSENT, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['absent']"}}}
    - {name: ADDRESSES, valueFrom: {fieldRef: {fieldPath: status.podIPs}}}
    - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    - {name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
    - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}}
- name: missing-key
  main: {env: [{name: A, valueFrom: {secretKeyRef: {name: login, key: absent}}}]}
  steps: [until: CreateContainerConfigError]
- name: missing-map
  main: {envFrom: [configMapRef: {name: absent}]}
  steps: [until: CreateContainerConfigError]
- name: file-variable
  pod: {volumes: &state [{name: state, emptyDir: {}}]}
  init: {write: {script: "echo \"A='one two'\" >/state/env", volumeMounts: &mount [{name: state, mountPath: /state}]}}
  main:
    script: variables
    env:
    - {name: B, valueFrom: {fileKeyRef: {volumeName: state, path: env, key: A}}}
    - {name: C, valueFrom: {fileKeyRef: {volumeName: state, path: env, key: ABSENT, optional: true}}}
- name: file-variable-missing
  pod: {volumes: *state}
  init: {write: {script: touch /state/env, volumeMounts: *mount}}
  main: {env: [{name: B, valueFrom: {fileKeyRef: {volumeName: state, path: env, key: A}}}]}
  steps: [until: CreateContainerConfigError]
- name: new-working-folder
  main: {script: "pwd; stat -c '%a %u:%g' .", workingDir: /new/folder, securityContext: {runAsUser: 1000}}
- name: terminal
  main: {script: "variables; test -t 0 && echo terminal", tty: true, stdin: true}

# Names
- name: subdomain
  pod: {hostname: web, subdomain: shop, hostAliases: [{ip: 192.0.2.1, hostnames: [a.test, b.test]}]}
  main: {script: names}
- name: full-hostname
  pod: {subdomain: shop, setHostnameAsFQDN: true}
  main: {script: names; variables}
- name: hostname-override
  pod: {hostname: web, subdomain: shop, hostnameOverride: mail.example.test}
  main: {script: names; variables}
- name: a-name-that-is-longer-than-the-sixty-three-letters-of-hostname-labels
  main: {script: names}
- name: resolver-additions
  pod:
    dnsConfig:
      nameservers: [192.0.2.53]
      searches: [a.test, cluster.local]
      options: [{name: ndots, value: "2"}, {name: edns0}, {name: rotate, value: ""}]
  main: {script: names}
- name: resolver-none
  pod: {dnsPolicy: None, dnsConfig: {nameservers: [192.0.2.53]}}
  main: {script: names}

# Users and rights
- name: user-of-image
  pod: {securityContext: {runAsUser: 1000, supplementalGroups: [7]}}
  main: {script: rights; variables}
- name: unknown-user
  pod: {securityContext: {runAsUser: 1234, fsGroup: 9}}
  main: {script: rights; variables}
- name: non-root
  pod: {securityContext: {runAsNonRoot: true}}
  steps: [until: CreateContainerConfigError]
- name: read-only-root
  main:
    script: for file in /file /etc/hosts /etc/hostname /etc/resolv.conf /dev/shm/file; do touch $file; done
    securityContext: {readOnlyRootFilesystem: true}
- name: kernel-defaults
  main: {script: "grep '^Seccomp:\\|^SigBlk' /proc/self/status; grep -H '' /proc/sys/net/ipv4/ip_unprivileged_port_start"}
- name: forbidden-sysctl
  pod: {securityContext: {sysctls: [{name: kernel.msgmax, value: "1000"}]}}
- name: other-node
  pod: {nodeSelector: {absent: label}}

# Volumes
- name: empty-folders
  pod: {volumes: &empty [{name: disk, emptyDir: {}}, {name: memory, emptyDir: {medium: Memory}}]}
  main: &empty-mounts
    script: files
    volumeMounts:
    - {name: disk, mountPath: /v/disk}
    - {name: disk, mountPath: /v/disk-part, subPath: a/b}
    - {name: memory, mountPath: /v/memory}
    - {name: memory, mountPath: /v/memory-part, subPath: a/b, readOnly: true}
- name: empty-folders-of-group
  pod: {volumes: *empty, securityContext: {fsGroup: 9}}
  main: *empty-mounts
- name: object-volumes
  metadata: {labels: {app: shop, tier: web}}
  pod:
    volumes: &objects
    - {name: map, configMap: {name: settings}}
    - {name: secret, secret: {secretName: login, defaultMode: 256, items: [{key: COLOR, path: a/b}, {key: USER_NAME, path: c, mode: 493}]}}
    - {name: fields, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
    - {name: absent, secret: {secretName: absent, optional: true}}
  main: &object-mounts
    script: files; contents
    volumeMounts:
    - {name: map, mountPath: /v/map}
    - {name: map, mountPath: /v/file, subPath: app.conf}
    - {name: secret, mountPath: /v/secret}
    - {name: fields, mountPath: /v/fields}
    - {name: absent, mountPath: /v/absent}
- name: object-volumes-of-group
  pod: {volumes: *objects, securityContext: {fsGroup: 9, runAsUser: 1000}}
  main: *object-mounts
- name: token-of-user
  pod:
    securityContext: {runAsUser: 1000}
    volumes: &token [{name: token, projected: {sources: [serviceAccountToken: {path: token}, secret: {name: login}]}}]
  main: &token-mount {script: files, volumeMounts: [{name: token, mountPath: /v/token}]}
- name: token-of-group
  pod: {securityContext: {fsGroup: 9}, volumes: *token}
  main: *token-mount
- name: missing-volume
  pod: {volumes: [{name: state, configMap: {name: absent}}]}
  main: {volumeMounts: *mount}
  steps: [until: FailedMount]
- name: missing-item
  pod: {volumes: [{name: state, secret: {secretName: login, items: [{key: absent, path: a}]}}]}
  main: {volumeMounts: *mount}
  steps: [until: FailedMount]
- name: missing-host-path
  pod: {volumes: [{name: state, hostPath: {path: /nonexistent/folder, type: Directory}}]}
  main: {volumeMounts: *mount}
  steps: [until: FailedMount]
- name: unused-missing-volume
  pod: {volumes: [{name: state, configMap: {name: absent}}]}

# Ends and restarts
- name: failure
  main: {script: "echo words >/dev/termination-log; exit 3"}
- name: message-from-log
  main: {script: "echo one; echo two; exit 1", terminationMessagePolicy: FallbackToLogsOnError}
- name: missing-command
  main: {command: [absent]}
- name: killed-by-signal
  pod: {shareProcessNamespace: true}
  main: {script: "kill -USR1 $$"}
- name: one-of-two-fails
  others: {another: {script: exit 1}}
- name: restart-on-failure
  pod: {restartPolicy: OnFailure, volumes: *state}
  main: &fails-once {script: "if first; then exit 42; fi", volumeMounts: *mount}
- name: restart-always
  pod: {restartPolicy: Always, volumes: *state}
  main: {script: first || serve, volumeMounts: *mount}
  steps: [until: restartCount=1, serving: main]
- name: init-fails
  init: {one: {}, two: {script: exit 2}, three: {}}
- name: init-restarts
  pod: {restartPolicy: OnFailure, volumes: *state}
  init: {prepare: *fails-once}
- name: init-runs
  init: {prepare: {script: serve}}
  steps: [serving: prepare]
- name: sidecar-ends-last
  pod: {volumes: *state}
  init: {side: {restartPolicy: Always, script: "trap 'exit 5' TERM; first; sleep 1000 & wait", volumeMounts: *mount}}
  main: {script: "until test -d /state/once; do sleep 1; done", volumeMounts: *mount}
- name: own-policy-never
  pod: {restartPolicy: Always}
  main: {script: exit 1, restartPolicy: Never}
  steps: [until: "phase: Failed|restartCount=1"]
- name: rule-matches
  pod: {volumes: *state}
  main:
    script: if first; then exit 42; fi; exit 1
    volumeMounts: *mount
    restartPolicy: Never
    restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]
- name: rule-of-init
  pod: {volumes: *state}
  init:
    prepare:
      script: if first; then exit 42; fi
      volumeMounts: *mount
      restartPolicy: Never
      restartPolicyRules: [{action: Restart, exitCodes: {operator: NotIn, values: [0]}}]
- name: deadline
  main: {script: serve}
  steps: [serving: main, patch: {spec: {activeDeadlineSeconds: 1}}, until: "^main: .*terminated", until: "phase: Failed"]

# Images
- name: never-pulled
  main: {image: "localhost/absent:1", imagePullPolicy: Never}
  steps: [until: reason=ErrImageNeverPull]
- name: invalid-image
  main: {image: "localhost/a::1"}
  steps: [until: reason=InvalidImageName]

# Deletion, signals and hooks
- name: deleted
  pod: {restartPolicy: Always}
  main: {script: serve}
  steps: [serving: main, delete: 100]
- name: deleted-and-killed
  main: {script: "echo serving; sleep 1000"}
  steps: [serving: main, delete: 1]
- name: deleted-during-init
  init: {prepare: {script: serve 1}}
  steps: [serving: prepare, delete: 100]
- name: pre-stop
  main: {script: serve, lifecycle: {preStop: {exec: {command: [sh, -c, "echo hook >>/dev/termination-log; exit 1"]}}}}
  steps: [serving: main, delete: 100]
- name: post-start-fails
  pod: {terminationGracePeriodSeconds: 1}
  main: {command: [sleep, "1000"], lifecycle: {postStart: {exec: {command: [sh, -c, "echo words; exit 1"]}}}}

# Probes and readiness
- name: not-ready
  main: {script: serve, readinessProbe: {exec: {command: [sh, -c, "echo words; exit 1"]}, timeoutSeconds: 100}}
  steps: [serving: main, until: Unhealthy]
- name: closed-port
  main: {script: serve, readinessProbe: {tcpSocket: {port: 81}, timeoutSeconds: 100}}
  others: {web: {script: serve, readinessProbe: {httpGet: {port: 82, path: /a}, timeoutSeconds: 100}}}
  steps: [serving: main, serving: web, until: "Unhealthy.*main", until: "Unhealthy.*web"]
- name: redirected-probe
  main:
    script: >-
      mkdir -p /www/cgi-bin; cd /www;
      printf '#!/bin/sh\nprintf "HTTP/1.0 302 Found\\r\\nLocation: http://127.0.0.2:1/\\r\\n\\r\\nmoved"' >cgi-bin/a;
      busybox chmod +x cgi-bin/a; httpd; touch /up; serve
    lifecycle: {postStart: {exec: {command: [sh, -c, "until test -e /up; do sleep 1; done"]}}}
    readinessProbe: {httpGet: {port: 80, path: /cgi-bin/a}, timeoutSeconds: 100}
  steps: [serving: main, until: ProbeWarning]
- name: liveness-fails
  main:
    script: serve 7
    livenessProbe: {exec: {command: [sh, -c, "! test -e /sick"]}, periodSeconds: 2, failureThreshold: 2, timeoutSeconds: 100}
  steps: [serving: main, exec: touch /sick, until: "phase: Failed"]
- name: not-started
  main: {script: serve, startupProbe: {exec: {command: ["false"]}, periodSeconds: 3, failureThreshold: 1000, timeoutSeconds: 100}}
  steps: [serving: main, until: Unhealthy]
- name: readiness-gates
  pod: {readinessGates: [conditionType: a.test/one, conditionType: a.test/two]}
  main: {script: serve}
  steps: [serving: main, status: {status: {conditions: [{type: a.test/one, status: "False"}]}}, until: is not "True"]

# Requests to a running pod
- name: exec
  main: {script: serve, env: [{name: A, value: a}], securityContext: {runAsUser: 1000}}
  steps: [serving: main, exec: variables; rights, exec: exit 3, exec: echo LONG_TEXT | wc -c]
- name: debugged
  main: {script: serve}
  steps:
  - serving: main
  - ephemeralcontainers:
      spec:
        ephemeralContainers:
        - {name: debug, image: "localhost/compared:1", targetContainerName: main, command: [sh, -c, "cat /proc/1/comm; echo serving; sleep 1000"]}
  - serving: debug
- name: resized
  main: {script: serve, resources: {requests: {cpu: 10m}, limits: {memory: 64Mi}}}
  steps:
  - serving: main
  - resize: {spec: {containers: [{name: main, resources: {limits: {memory: 96Mi}}}]}}
  - until: "^main: .*memory=96Mi"
