# The objects behind the short forms. A change here asks for new recordings of the scenarios that use the object.
pod:
  apiVersion: v1
  kind: Pod
  metadata: {labels: &labels {app: $name}}
  spec: &pod {automountServiceAccountToken: false, terminationGracePeriodSeconds: 3600, containers: [{name: main, image: v1}]}
replicaset:
  apiVersion: apps/v1
  kind: ReplicaSet
  spec: &workload {selector: {matchLabels: *labels}, template: &template {metadata: {labels: *labels}, spec: *pod}}
deployment: {apiVersion: apps/v1, kind: Deployment, spec: {<<: *workload, progressDeadlineSeconds: 7200}}
statefulset: {apiVersion: apps/v1, kind: StatefulSet, spec: {<<: *workload, serviceName: $name}}
daemonset: {apiVersion: apps/v1, kind: DaemonSet, spec: *workload}
rc: {apiVersion: v1, kind: ReplicationController, spec: {template: *template}}
job: {apiVersion: batch/v1, kind: Job, spec: &job {template: {metadata: {labels: *labels}, spec: {<<: *pod, restartPolicy: Never}}}}
cronjob: {apiVersion: batch/v1, kind: CronJob, spec: {schedule: $never, timeZone: Etc/UTC, jobTemplate: {spec: *job}}}
service: {apiVersion: v1, kind: Service, spec: {selector: *labels, ports: [{port: 80}]}}
pdb: {apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {selector: {matchLabels: *labels}}}
hpa:
  apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: $name}, maxReplicas: 5}
quota: {apiVersion: v1, kind: ResourceQuota, spec: {}}
configmap: {apiVersion: v1, kind: ConfigMap}
serviceaccount: {apiVersion: v1, kind: ServiceAccount}
networkpolicy: {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, spec: {podSelector: {}}}
pvc:
  apiVersion: v1
  kind: PersistentVolumeClaim
  spec: {storageClassName: $ns, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
pv:
  apiVersion: v1
  kind: PersistentVolume
  spec: {storageClassName: $ns, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /none}}
disk:
  apiVersion: v1
  kind: PersistentVolume
  spec: {storageClassName: $ns, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: $ns.test, volumeHandle: $name}}
class: {apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: $ns.test}
vac: {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, driverName: $ns.test, parameters: {speed: high}}
driver: {apiVersion: storage.k8s.io/v1, kind: CSIDriver, spec: {}}
priority: {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 100}
endpoints: {apiVersion: v1, kind: Endpoints, subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}
# A Herd has the sub-resource scale, and a Note has not.
herd: {apiVersion: scenarios.test/v1, kind: Herd, spec: {replicas: 1, selector: app=$name}}
note: {apiVersion: scenarios.test/v1, kind: Note, spec: {}}
policy: {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, spec: {validations: [{expression: "false"}]}}
binding:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  spec: {policyName: $name, validationActions: [Deny], matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $ns}}}}
node:
  apiVersion: v1
  kind: Node
  metadata: {labels: {pool: $pool, kubernetes.io/hostname: $name, node-role.kubernetes.io/drone: ""}}
  spec: {}
  status:
    capacity: &room {cpu: "1000", memory: 1000Gi, pods: "5000"}
    allocatable: *room
    conditions: [{type: Ready, status: "True", reason: KubeletReady}]
namespace: {apiVersion: v1, kind: Namespace}
eviction: {apiVersion: policy/v1, kind: Eviction}
