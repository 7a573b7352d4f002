covers: [
  ClaimController, VolumeController, ClaimProtectionController, EphemeralClaimController, AttachmentController, AttachedVolumesController,
  AttributesProtectionController]
scenarios:
  bind-and-release: [&volume {create: {pv: $ns-a}}, &claim {create: {pvc: data}}, delete: pvc/data, {set: pv/$ns-a, to: {claimRef: null}}]
  smallest-volume-wins: [create: [{pv: $ns-a, capacity: {storage: 5Gi}}, {pv: $ns-b, capacity: {storage: 2Gi}}], *claim]
  claim-waits-for-a-volume: [*claim, {create: {pv: $ns-a}, wait: 3}]
  claim-selects-by-labels: [create: [{pv: $ns-a}, {pv: $ns-b, metadata: {labels: {a: b}}}], create: {pvc: data, selector: {matchLabels: {a: b}}}]
  claim-names-its-volume: [*volume, create: {pvc: data, volumeName: $ns-a}, create: {pvc: late, volumeName: $ns-a}]
  named-volume-is-too-small: [*volume, create: {pvc: data, volumeName: $ns-a, resources: {requests: {storage: 2Gi}}}]
  volume-is-reserved: [create: {pv: $ns-a, claimRef: {namespace: $ns, name: data}}, create: {pvc: other}, *claim]
  claim-stays-for-its-pod:
  - *volume
  - *claim
  - &user {create: {pod: db, volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}}
  - delete: pvc/data
  - delete: pod/db
  volume-stays-for-its-claim: [*volume, *claim, delete: pv/$ns-a, delete: pvc/data]
  protection-comes-back: [*volume, *claim, {patch: pvc/data, with: &bare {metadata: {finalizers: null}}}, {patch: pv/$ns-a, with: *bare}]
  claim-loses-its-volume: [*volume, *claim, delete: pv/$ns-a, {patch: pv/$ns-a, with: *bare}]
  provisioner-is-asked:
  - create: {class: $ns, allowVolumeExpansion: true}
  - *claim
  - {create: {disk: $ns-a, claimRef: {namespace: $ns, name: data, uid: $uid(pvc/data)}}, wait: 3}
  - {set: pvc/data, to: {resources: {requests: {storage: 2Gi}}}}
  binding-waits-for-a-pod:
  - &late {create: {class: $ns, volumeBindingMode: WaitForFirstConsumer}}
  - *volume
  - *claim
  - {<<: *user, wait: 4}
  provisioner-learns-the-node: [*late, *claim, {<<: *user, wait: 3}]
  ephemeral-claim-goes-with-its-pod:
  - &scratch
    create:
      pod: db
      volumes:
      - name: v
        ephemeral: {volumeClaimTemplate: {spec: {storageClassName: $ns, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
  - delete: pod/db
  ephemeral-claim-is-refused: [refuse: CREATE persistentvolumeclaims, *scratch]
  ephemeral-name-is-taken: [create: {pvc: db-v}, *scratch]
  attach-and-detach:
  - nodes: 1
  - &managed {annotate: node/$ns-n1, with: {volumes.kubernetes.io/controller-managed-attach-detach: "true"}}
  - &disk {create: {disk: $ns-a}}
  - *claim
  - {<<: *user, wait: 3}
  - {patch: volumeattachment/csi, sub: status, with: {status: {attached: true}}, until: volumesAttached}
  - {delete: pod/db, grace: 0, wait: 4}
  driver-needs-no-attachment: [nodes: 1, *managed, create: {driver: $ns.test, attachRequired: false}, *disk, *claim, {<<: *user, wait: 3}]
  attributes-must-match:
  - create: [{disk: $ns-a}, {disk: $ns-b, capacity: {storage: 2Gi}, volumeAttributesClassName: $ns}]
  - &fast {create: {pvc: data, volumeAttributesClassName: $ns}}
  - {set: pvc/data, to: {volumeAttributesClassName: other}}
  - {set: pvc/data, to: {volumeAttributesClassName: null}, mayFail: true}
  named-volume-has-other-attributes: [*disk, create: {pvc: data, volumeName: $ns-a, volumeAttributesClassName: $ns}]
  attributes-stay-for-a-claim: [create: {vac: $ns}, *fast, delete: vac/$ns, delete: pvc/data]
  attributes-stay-for-a-volume:
  - create: [{vac: $ns}, {disk: $ns-a, volumeAttributesClassName: $ns}]
  - {patch: vac/$ns, with: *bare}
  - delete: vac/$ns
  - {set: pv/$ns-a, to: {volumeAttributesClassName: other}}
  attributes-have-a-quota:
  - *fast
  - create: {pvc: plain}
  - create:
      quota: q
      hard: {persistentvolumeclaims: 1}
      scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass, operator: In, values: [$ns]}]}
  - {create: {pvc: more, volumeAttributesClassName: $ns}, mayFail: true}
