# The controllers that no scenario covers, and why. Hive.Control.Tests tests them.

# Kubernetes has no such controller, or Hive's differs by design.
QueenLabelController: It marks the nodes that also run a queen.
NodeDrainController: Hive handles silent nodes by sessions and stand-ins.
NodeIsolationController: It acts on the drones' reports about each other.
LostPodsController: It acts when a drone's session ends.
DnsServiceController: DNS is an add-on in Kubernetes.
LoadBalancerController: Load balancers are an add-on in Kubernetes.
IngressClassController: An Ingress controller is an add-on in Kubernetes.
IngressStatusController: An Ingress controller is an add-on in Kubernetes.
IngressServiceController: An Ingress controller is an add-on in Kubernetes.
GatewayStatusController: A controller for Gateway API is an add-on in Kubernetes.
StorageClassController: Kubernetes has no default class.
PodGroupController: Groups of pods need another scheduler in Kubernetes.
EventExpiryController: In Kubernetes, a lease of etcd removes an event.
PushedImageController: It removes the records of Hive's pushed images.
DeletedVolumeController: It removes the folders of Hive's local volumes.

# A scenario cannot show these. HousekeepingTests of Hive.Peers compares them.
KubernetesServiceController: It keeps one Service for the whole cluster, and a scenario sees only its own objects.
ServiceRangeController: It keeps one ServiceCIDR for the whole cluster.
PriorityClassController: It keeps the two system classes for the whole cluster.
JoinTokenController: It acts only in kube-system, and a scenario has its own namespace.

# No test can wait for this. Its times are those of the source of Kubernetes.
SigningRequestCleaner: Kubernetes' cleaner runs once an hour.
