covers: [GarbageCollector]
parts:
- &a {apiVersion: scenarios.test/v1, kind: Note, name: a, uid: $uid(note/a), blockOwnerDeletion: true}
- &b {apiVersion: scenarios.test/v1, kind: Note, name: b, uid: $uid(note/b), blockOwnerDeletion: true}
- &chain
  - create: {note: a}
  - create: {note: b, metadata: {ownerReferences: [*a]}}
  - create: {configmap: c, metadata: {ownerReferences: [*b], finalizers: [scenarios.test/hold]}}
scenarios:
  background:
  - *chain
  - delete: note/a
  foreground:
  - *chain
  - {delete: note/a, propagation: Foreground}
  - {patch: configmap/c, with: {metadata: {finalizers: null}}}
  orphan:
  - *chain
  - {delete: note/a, propagation: Orphan}
  one-of-two-owners:
  - [{create: [{note: a}, {note: b}]}, {create: {configmap: c, metadata: {ownerReferences: [*a, *b]}}}]
  - delete: note/a
  - delete: note/b
  owner-with-another-uid:
  - create: [{note: a}, {configmap: c, metadata: {ownerReferences: [{<<: *a, uid: $ns-other}]}}]
  owner-of-an-unknown-kind:
  - create: {configmap: c, metadata: {ownerReferences: [{apiVersion: unknown.test/v1, kind: Thing, name: a, uid: $ns-other}]}}
  cluster-wide-dependent-stays:
  - create: {note: a}
  - create: {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: $ns, ownerReferences: [*a]}}
  - delete: note/a
  dependent-that-does-not-block:
  - create: {note: a}
  - create: {configmap: c, metadata: {ownerReferences: [{<<: *a, blockOwnerDeletion: false}], finalizers: [scenarios.test/hold]}}
  - {delete: note/a, propagation: Foreground}
  deletion-is-refused:
  - *chain
  - [{refuse: DELETE notes}, {delete: note/a, propagation: Foreground}]
