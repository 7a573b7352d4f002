covers: [DisruptionController]
parts:
- &ofHerd {labels: {app: db}, ownerReferences: [{apiVersion: scenarios.test/v1, kind: Herd, name: db, uid: $uid(herd/db), controller: true}]}
- &ofNote {labels: {app: db}, ownerReferences: [{apiVersion: scenarios.test/v1, kind: Note, name: db, uid: $uid(note/db), controller: true}]}
- &alone {labels: {app: db}}
scenarios:
  no-pods:
  - create: {pdb: web, minAvailable: 1}
  no-bound:
  - create: {pod: web}
  - create: {pdb: web}
  - evict: pod/web
  custom-resource-with-scale:
  - [{create: {herd: db, replicas: 3}}, {create: [{pod: a, metadata: *ofHerd}, {pod: b, metadata: *ofHerd}, {pod: c, metadata: *ofHerd}]}]
  - create: {pdb: db, maxUnavailable: 1}
  - evict: pod/a
  - [{evict: pod/b}, {evict: pod/c}]
  custom-resource-without-scale:
  - [{create: {note: db}}, {create: [{pod: a, metadata: *ofNote}, {pod: b, metadata: *ofNote}]}]
  - create: {pdb: db, maxUnavailable: 1}
  - evict: pod/a
  number-needs-no-scale:
  - [{create: {note: db}}, {create: [{pod: a, metadata: *ofNote}, {pod: b, metadata: *ofNote}]}]
  - create: {pdb: db, minAvailable: 1}
  - evict: pod/a
  - evict: pod/b
  pods-without-controller:
  - create: [{pod: a, metadata: *alone}, {pod: b, metadata: *alone}]
  - create: {pdb: db, maxUnavailable: 1}
  - evict: pod/a
  pods-of-a-job:
  - create: {job: work}
  - create: {pdb: work, minAvailable: 50%}
  percentage-follows-the-deployment:
  - create: {deployment: web, replicas: 3}
  - create: {pdb: web, minAvailable: 50%}
  - {scale: deployment/web, to: 1}
  finished-pod:
  - create: [{pod: a, metadata: *alone}, {pod: b, metadata: *alone}]
  - [{finish: pod/a}, {create: {pdb: db, minAvailable: 1}}]
  - [{evict: pod/b}, {evict: pod/a}]
  unready-pod:
  - create: [{pod: a, image: unready, metadata: *alone}, {pod: b, metadata: *alone}]
  - create: {pdb: db, minAvailable: 2}
  - evict: pod/a
  - {set: pdb/db, to: {unhealthyPodEvictionPolicy: AlwaysAllow}}
  - evict: pod/a
  two-for-one-pod:
  - create: {pod: db}
  - create: [{pdb: db, minAvailable: 0}, {pdb: all, minAvailable: 0, selector: {matchLabels: null}}]
  - evict: pod/db
