# The grammar of the seeded scenarios. Each <symbol> is replaced by one of its choices.
scenario: [<deployment>, <deployment>, <deployment>, <replicaset>, <rc>, <statefulset>, <statefulset>, <daemonset>, <job>, <job>, <cronjob>]

size: ['1', '2', '2', '3']
new-size: ['0', '1', '2', '3', '4']
image: [v1, v2, v2, v3, unready, pending]
good-image: [v1, v2, v3]
history: ['', '', ', revisionHistoryLimit: 0', ', revisionHistoryLimit: 1']
propagation: [Background, Foreground, Orphan]
lose-pod: ['{delete: pod/a, mayFail: true}', '{evict: pod/a}']
trouble: [<lose-pod>, '{fail: pod/a, mayFail: true}', '{unready: pod/a, mayFail: true}']
refusal: ['{refuse: CREATE pods}', '{create: {quota: q, hard: {pods: 0}}}']
# Kubernetes tries a refused write again after a back-off. A change of the owner ends that.
touch: ['with: {touched: "yes"}, all: true, mayFail: true']

deployment: ['{create: {deployment: a, replicas: <size>, strategy: <strategy><history>}}, <d-steps>']
strategy:
- '{}'
- '{type: Recreate}'
- '{rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}'
- '{rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}'
- '{rollingUpdate: {maxSurge: 50%, maxUnavailable: 50%}}'
d-steps:
- <d>, <d>
- <d>, <d>, <d>
- '{pause: deployment/a}, <d>, <d>, {unpause: deployment/a}'
- '<d>, {delete: deployment/a, propagation: <propagation>}'
- <refusal>, <d>, <d>
- '{refuse: CREATE pods}, <d>, [{refuse: null}, {annotate: replicaset/a, <touch>}]'
d: ['{image: deployment/a, to: <image>}', '{image: deployment/a, to: <image>}', '{scale: deployment/a, to: <new-size>}', <trouble>]

replicaset: ['{create: {replicaset: a, replicas: <size>}}, <r-steps>']
r-steps:
- <r>, <r>, <r>
- '<r>, <r>, {delete: replicaset/a, propagation: <propagation>}'
- <refusal>, <r>, <r>
- '{create: {pdb: a, minAvailable: <size>}}, {evict: pod/a}, <r>, {evict: pod/a}'
r: ['{scale: replicaset/a, to: <new-size>}', <trouble>]

rc: ['{create: {rc: a, replicas: <size>}}, <c-steps>']
c-steps:
- <c>, <c>, <c>
- '<c>, <c>, {delete: rc/a, propagation: <propagation>}'
- '{refuse: CREATE pods}, <c>, <c>, [{refuse: null}, {annotate: rc/a, <touch>}]'
c: ['{scale: rc/a, to: <new-size>}', <trouble>]

statefulset: ['{create: {statefulset: a, replicas: <size>, podManagementPolicy: <order>, updateStrategy: <s-strategy><history>}}, <s-steps>']
order: [OrderedReady, Parallel]
s-strategy: ['{}', '{}', '{type: OnDelete}', '{rollingUpdate: {partition: 1}}']
s-steps:
- <s>, <s>
- <s>, <s>, <s>
- '<s>, {image: statefulset/a, to: <image>}, {scale: statefulset/a, to: <new-size>}'
- '<s>, {unready: pod/a, mayFail: true}, {scale: statefulset/a, to: <new-size>}'
- '<s>, {delete: statefulset/a, propagation: <propagation>}'
- <refusal>, <s>
- '{refuse: CREATE pods}, <s>, [{refuse: null}, {annotate: statefulset/a, <touch>}]'
s: ['{image: statefulset/a, to: <good-image>}', '{scale: statefulset/a, to: <new-size>}', <lose-pod>, '{fail: pod/a, mayFail: true}']

# Kubernetes takes the nodes in a random order. So an update has one node, or room for all.
daemonset: ['{nodes: <n-nodes>}, {create: {daemonset: a, updateStrategy: <n-strategy><history>}}, <n-steps>']
n-nodes: ['1', '2']
n-strategy: ['{type: OnDelete}', '{rollingUpdate: {maxUnavailable: 2}}', '{rollingUpdate: {maxSurge: 100%, maxUnavailable: 0}}']
n-steps: ['<n>, <n>', '<n>, <n>, <n>', '<n>, {delete: daemonset/a, propagation: <propagation>}', '<refusal>, <n>']
"n": ['{image: daemonset/a, to: <image>}', '{image: daemonset/a, to: <image>}', <trouble>, <node-change>]
node-change:
- '{set: node/$ns-n1, to: {unschedulable: true}}'
- '{label: node/$ns-n1, with: {pool: none}}'
- '{label: node/$ns-n1, with: {pool: $ns}}'

job:
- '{create: {job: a, parallelism: <size>, backoffLimit: <limit>, image: <j-image><completions><replacement>}}, <j-steps>'
- '{create: {job: a, parallelism: <size>, completions: <size>, completionMode: Indexed, <index-rule>}}, <j>, <j>, <j>'
limit: ['0', '1', '6']
j-image: [v1, graceful]
completions: ['', ', completions: <size>', ', completions: 4']
replacement: ['', ', podReplacementPolicy: Failed']
index-rule:
- 'backoffLimit: <limit>'
- 'backoffLimitPerIndex: <limit>'
- 'backoffLimitPerIndex: 0, maxFailedIndexes: 1'
- 'successPolicy: {rules: [{succeededCount: 1}]}'
j-steps:
- <j>, <j>, <j>
- '<j>, {set: job/a, to: {parallelism: <new-size>}}, <j>'
- '{evict: pod/a, wait: 12}, <j>'
- '<j>, {delete: job/a, propagation: <propagation>}'
- <refusal>, <j>, <j>
j: ['{finish: pod/a, mayFail: true}', '{finish: pod/a, mayFail: true}', '{fail: pod/a, mayFail: true}', '{suspend: job/a}, {resume: job/a}']

cronjob:
- '{create: {cronjob: a, concurrencyPolicy: <concurrency>, <kept>, jobTemplate: {spec: {backoffLimit: 0}}}}, {due: cronjob/a}, <k-steps>'
concurrency: [Allow, Forbid, Replace]
kept: ['successfulJobsHistoryLimit: <limit>', 'failedJobsHistoryLimit: <limit>']
k-steps:
- <k>, <k>, <k>
- '{suspend: cronjob/a}, <k>, <k>, {resume: cronjob/a}'
- '<k>, {delete: cronjob/a, propagation: <propagation>}'
- '<k>, {refuse: CREATE jobs}, {due: cronjob/a}'
k: ['{due: cronjob/a}', '{due: cronjob/a}', '{finish: pod/a, mayFail: true}', '{fail: pod/a, mayFail: true}']
