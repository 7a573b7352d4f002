# The smallest valid object of each kind, without its name. The tests add generated fields.
- &pod {apiVersion: v1, kind: Pod, spec: &spec {containers: [{name: a, image: a}]}}
- {apiVersion: v1, kind: PodTemplate, template: &template {metadata: {labels: {app: a}}, spec: *spec}}
- {apiVersion: v1, kind: ReplicationController, spec: {replicas: 0, template: *template}}
- {apiVersion: apps/v1, kind: Deployment, spec: &workload {replicas: 0, selector: &selector {matchLabels: {app: a}}, template: *template}}
- {apiVersion: apps/v1, kind: ReplicaSet, spec: *workload}
- {apiVersion: apps/v1, kind: StatefulSet, spec: *workload}
- {apiVersion: apps/v1, kind: DaemonSet, spec: {selector: *selector, template: *template}}
- {apiVersion: batch/v1, kind: Job, spec: &job {suspend: true, template: {spec: {<<: *spec, restartPolicy: Never}}}}
- {apiVersion: batch/v1, kind: CronJob, spec: {schedule: "0 0 1 1 *", jobTemplate: {spec: *job}}}
- {apiVersion: v1, kind: Service, spec: {ports: [{name: a, port: 80}]}}
- {apiVersion: v1, kind: Endpoints, subsets: [{addresses: [{ip: 10.0.0.1}], ports: [{name: a, port: 80}]}]}
- {apiVersion: v1, kind: ConfigMap}
- {apiVersion: v1, kind: Secret}
- {apiVersion: v1, kind: ServiceAccount}
- {apiVersion: v1, kind: LimitRange, spec: {limits: [{type: Container}]}}
- {apiVersion: v1, kind: ResourceQuota, spec: {}}
- {apiVersion: v1, kind: PersistentVolumeClaim, spec: {accessModes: [ReadWriteOnce], storageClassName: a, resources: {requests: {storage: 1Gi}}}}
- {apiVersion: v1, kind: PersistentVolume, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: a, volumeHandle: a}}}
- {apiVersion: v1, kind: Node, spec: {taints: [{key: node.kubernetes.io/not-ready, effect: NoSchedule}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, endpoints: [{addresses: [10.0.0.1]}]}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  spec: {ingressClassName: a, rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, spec: {controller: a.io/a}}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, spec: {podSelector: {}, ingress: [{}], egress: [{}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {selector: *selector}}
- {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: none}}}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: a}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: a.io/a}
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, spec: {}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, driverName: a.io, parameters: {a: b}}
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, spec: {}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaim, spec: &devices {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, spec: {spec: *devices}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  spec: {driver: a.io, nodeName: a, pool: {name: a, generation: 1, resourceSliceCount: 1}, devices: [{name: a}]}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 1}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, handler: a}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, spec: {}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  webhooks: [{name: a.a.io, admissionReviewVersions: [v1], sideEffects: None, clientConfig: {service: {namespace: a, name: a}}}]
- {apiVersion: peers.test/v1, kind: Widget, spec: {parts: [{name: a}], nested: {}}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.peers.test}
spec:
  group: peers.test
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              size: {type: integer, minimum: 0, default: 1}
              list: {type: array, items: {type: string}}
              set: {type: array, items: {type: string}, x-kubernetes-list-type: set}
              words: &words {type: object, additionalProperties: {type: string}}
              whole: {<<: *words, x-kubernetes-map-type: atomic}
              free: {type: object, x-kubernetes-preserve-unknown-fields: true}
              nested: &nested {type: object, properties: {mode: {type: string, default: a}, words: *words, count: {type: integer}}}
              groups: {type: object, additionalProperties: *nested}
              parts:
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name, port]
                items: {type: object, required: [name], properties: {name: {type: string}, port: {type: integer, default: 80}, nested: *nested}}
