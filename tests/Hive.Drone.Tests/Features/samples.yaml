# Pods, and what each sees from inside. `./test peers` checks the same values on a real kubelet.
#   feature    the row of FeatureTable that the pod asks for
#   isolated   only for runtimes that isolate containers
#   script     runs in busybox's shell; `sees` is its output, with single spaces between the words
#   sees       also "waits: MESSAGE" or "rejected: REASON"
#   peer       false if the kubelet's machine may lack the feature, or kube-apiserver refuses the pod
# HOST is a folder of the machine with shared propagation. Another file system is mounted at HOST/inner.
- name: user
  feature: User
  pod: {securityContext: {runAsUser: 1500, runAsGroup: 1}}
  container: {securityContext: {runAsGroup: 2000}}
  script: id -u; id -g
  sees: 1500 2000
- name: group-alone
  feature: User
  container: {securityContext: {runAsGroup: 2000}}
  script: id -u; id -g
  sees: 0 2000
- name: groups
  feature: SupplementalGroups
  pod: {securityContext: {runAsUser: 1500, runAsGroup: 2000, supplementalGroups: [5000], fsGroup: 7000}}
  script: id -G
  sees: 2000 5000 7000
- name: strict-groups
  feature: StrictGroups
  peer: false
  pod: {securityContext: {runAsUser: 1000, runAsGroup: 2000, supplementalGroupsPolicy: Strict}}
  script: id -G
  sees: "2000"
- name: unprivileged
  feature: Unprivileged
  container: {securityContext: {privileged: false}}
  script: test -e /dev/kmsg || echo hidden
  sees: hidden
- name: capabilities
  feature: DroppedCapabilities
  container: {securityContext: {capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}}}
  script: grep CapEff /proc/self/status
  sees: "CapEff: 0000000000000400"
- name: no-new-privileges
  feature: NoNewPrivileges
  container: {securityContext: {allowPrivilegeEscalation: false}}
  script: grep NoNewPrivs /proc/self/status
  sees: "NoNewPrivs: 1"
- name: read-only-root
  feature: ReadOnlyRoot
  container: {securityContext: {readOnlyRootFilesystem: true}}
  script: touch /file || echo refused
  sees: refused
- name: seccomp
  feature: Seccomp
  pod: {securityContext: {seccompProfile: {type: RuntimeDefault}}}
  script: grep Seccomp:. /proc/self/status
  sees: "Seccomp: 2"
- name: apparmor
  feature: AppArmor
  peer: false
  pod: {securityContext: {appArmorProfile: {type: RuntimeDefault}}}
  script: grep -c enforce /proc/self/attr/current
  sees: "1"
- name: selinux
  feature: SeLinux
  peer: false
  container: {securityContext: {seLinuxOptions: {level: "s0:c1,c2"}}}
  script: grep -o s0:c1,c2 /proc/self/attr/current
  sees: s0:c1,c2
- name: unmasked
  feature: UnmaskedProc
  peer: false
  container: {securityContext: {procMount: Unmasked}}
  script: grep -c ' /proc/sysrq-trigger \| /proc/bus ' /proc/mounts
  sees: "0"
- name: read-only-mount
  feature: ReadOnlyMounts
  pod: {volumes: [{name: host, hostPath: {path: HOST}}]}
  container: {volumeMounts: [{name: host, mountPath: /host, readOnly: true, recursiveReadOnly: IfPossible}]}
  script: touch /host/file || echo refused
  sees: refused
- name: recursive
  feature: RecursiveReadOnly
  peer: false
  pod: {volumes: [{name: host, hostPath: {path: HOST}}]}
  container: {volumeMounts: [{name: host, mountPath: /host, readOnly: true, recursiveReadOnly: Enabled}]}
  script: touch /host/inner/file || echo refused
  sees: refused
- name: propagation
  feature: MountPropagation
  pod: {volumes: [{name: host, hostPath: {path: HOST}}]}
  container: {volumeMounts: [{name: host, mountPath: /host, mountPropagation: HostToContainer}]}
  script: grep -c ' /host .*master:' /proc/self/mountinfo
  sees: "1"
- name: limits
  feature: Limits
  container: {resources: {limits: {memory: 64Mi}}}
  script: &memory-limit >-
    own=$(grep -E ':memory:|^0::' /proc/self/cgroup | head -1 | cut -d: -f3); cd /sys/fs/cgroup;
    cat memory$own/memory.limit_in_bytes .$own/memory.max memory/memory.limit_in_bytes memory.max | head -1
  sees: "67108864"
- name: pod-limits
  feature: SharedLimits
  pod:
    resources: {limits: {memory: 64Mi}}
    initContainers: [{name: side, image: IMAGE, restartPolicy: Always, command: [busybox, sleep, "600"]}]
  script: *memory-limit
  sees: "67108864"
- name: pod-limits-downward
  pod: {resources: {limits: {memory: 64Mi, cpu: "1"}}}
  container:
    env:
    - {name: LIMIT, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
    - {name: REQUEST, valueFrom: {resourceFieldRef: {resource: requests.cpu}}}
  script: echo $LIMIT $REQUEST
  sees: 64 0
- name: huge-pages
  feature: HugePageLimits
  peer: false
  container: {resources: {limits: {hugepages-2Mi: 2Mi}}}
  script: cd /sys/fs/cgroup; cat hugetlb/hugetlb.2MB.limit_in_bytes hugetlb.2MB.max
  sees: "2097152"
- name: shared-processes
  feature: SharedProcesses
  pod: {shareProcessNamespace: true}
  script: grep -q termination-log /proc/1/cmdline || echo shared
  sees: shared
- name: hostname
  feature: Hostname
  pod: {hostname: a, subdomain: b}
  script: hostname; hostname -f
  sees: a a.b.default.svc.cluster.local
- name: full-hostname
  feature: Hostname
  pod: {hostname: a, subdomain: b, setHostnameAsFQDN: true}
  script: hostname; echo $HOSTNAME
  sees: a.b.default.svc.cluster.local a.b.default.svc.cluster.local
- name: host-port
  feature: HostPorts
  container: {ports: [{containerPort: 80, hostPort: 29871, hostIP: 127.0.0.1, protocol: TCP}]}
  script: echo started
  sees: started
- name: sysctls
  feature: Sysctls
  pod: {securityContext: {sysctls: [{name: kernel.shm_rmid_forced, value: "1"}]}}
  script: cat /proc/sys/kernel/shm_rmid_forced
  sees: "1"
- name: runtime-class
  feature: RuntimeClass
  pod: {runtimeClassName: usual}
  script: echo started
  sees: started
- name: own-users
  feature: UserNamespace
  peer: false
  pod: {hostUsers: false}
  script: grep -c ' 65536$' /proc/self/uid_map
  sees: "1"
- name: own-users-files
  feature: UserNamespace
  peer: false
  pod:
    hostUsers: false
    shareProcessNamespace: true
    securityContext: {fsGroup: 9}
    volumes: [{name: disk, emptyDir: {}}, {name: memory, emptyDir: {medium: Memory}}, {name: image, image: {reference: IMAGE}}]
  container:
    volumeMounts: [{name: disk, mountPath: /disk, subPath: part}, {name: memory, mountPath: /memory}, {name: image, mountPath: /image}]
    lifecycle: {postStart: {exec: {command: [busybox, touch, /disk/hook]}}}
  script: >-
    until test -e /disk/hook; do sleep 0.1; done; touch /new /memory/new /dev/shm/new;
    stat -c %u:%g / /bin/busybox /new /disk/hook /memory/new /dev/shm/new /etc/hosts; /image/bin/busybox hostname
  sees: "0:0 0:0 0:0 0:9 0:9 0:0 0:0 own-users-files"

- name: image-volume
  isolated: true
  peer: false
  pod: {volumes: [{name: image, image: {reference: IMAGE}}]}
  container: {volumeMounts: [{name: image, mountPath: /image}, {name: image, mountPath: /part, subPath: etc}]}
  script: /image/bin/busybox ls /part; touch /image/new || echo read-only
  sees: group passwd read-only
- name: paths
  pod:
    volumes:
    - {name: work, emptyDir: {}}
    - {name: facts, downwardAPI: {items: [{path: ./a//name, fieldRef: {fieldPath: metadata.name}}]}}
    - {name: new, hostPath: {path: "HOST/new:folder"}}
  container:
    env: [{name: PART, value: two}]
    volumeMounts:
    - {name: work, mountPath: /work}
    - {name: work, mountPath: /one, subPath: ./one/}
    - {name: work, mountPath: /two, subPathExpr: $(PART)/}
    - {name: facts, mountPath: facts}
    - {name: new, mountPath: "/a:b"}
  script: touch /one/1 /two/2; cd /work; ls */*; cat /facts/a/name; echo; stat -c %F /a:b
  sees: one/1 two/2 paths directory
- name: empty-part
  pod: {volumes: [{name: work, emptyDir: {}}]}
  container:
    env: [{name: EMPTY, value: ""}]
    volumeMounts: [{name: work, mountPath: /work, subPathExpr: $(UNSET)/$(EMPTY)}]
  script: echo started
  sees: "waits: missing value for EMPTY, UNSET"
- name: memory-volume
  pod:
    volumes: [{name: whole, emptyDir: {medium: Memory}}, {name: part, emptyDir: {medium: Memory, sizeLimit: 8Mi}}]
  container:
    resources: {limits: {memory: 64Mi}}
    volumeMounts: [{name: whole, mountPath: /whole}, {name: part, mountPath: /part}]
  script: grep ' /whole \| /part ' /proc/mounts | grep -o 'size=[0-9]*k' | sort
  sees: size=65536k size=8192k
- name: downward
  annotations: {a: "tab\there"}
  labels: {x: "1", z: "2"}
  pod:
    initContainers: [{name: first, image: IMAGE, command: ["true"], resources: {requests: {cpu: 30m}}}]
    volumes:
    - name: facts
      downwardAPI:
        items:
        - {path: labels, fieldRef: {fieldPath: metadata.labels}}
        - {path: notes, fieldRef: {fieldPath: metadata.annotations}}
        - {path: cpu, resourceFieldRef: {containerName: first, resource: requests.cpu, divisor: 1m}}
        - {path: pages, resourceFieldRef: {containerName: main, resource: limits.hugepages-2Mi}}
  container: {volumeMounts: [{name: facts, mountPath: /facts}]}
  script: cd /facts; cat labels; echo .; grep ^a= notes; cat cpu; echo; cat pages
  sees: x="1" z="2". a="tab\there" 30 0
- name: probe-variables
  pod: {volumes: [{name: work, emptyDir: {}}]}
  container:
    env: [{name: WORD, value: hello}, {name: OWN, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
    volumeMounts: [{name: work, mountPath: /work}]
    readinessProbe:
      periodSeconds: 1
      timeoutSeconds: 60
      exec: {command: [sh, -c, 'echo "$@" >>/work/words', sh, "$(WORD) [$(OWN)] $(UNSET) $$(WORD)"]}
  script: for n in $(seq 900); do test -s /work/words || sleep 0.1; done; head -1 /work/words
  sees: hello [] $(UNSET) $(WORD)
- name: working-folder
  container: {workingDir: /not/in/the/image}
  script: pwd
  sees: /not/in/the/image
- name: defaults
  isolated: true
  container: {workingDir: /not/in/the/image, securityContext: {seccompProfile: {type: Unconfined}}}
  script: pwd; hostname; cat /proc/self/oom_score_adj; grep Seccomp:. /proc/self/status
  sees: "/not/in/the/image defaults 1000 Seccomp: 0"

- name: windows
  pod: {os: {name: windows}}
  sees: "rejected: PodOSNotSupported"
- name: windows-label
  labels: {kubernetes.io/os: windows}
  sees: "rejected: PodOSSelectorNodeLabelDoesNotMatch"
- name: elsewhere
  pod: {nodeSelector: {disk: none}}
  sees: "rejected: NodeAffinity"
- name: here
  pod: {nodeSelector: {kubernetes.io/os: linux}}
  script: echo started
  sees: started
- name: too-large
  container: {resources: {requests: {cpu: "9000"}}}
  sees: "rejected: OutOfcpu"
