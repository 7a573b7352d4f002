covers: [EndpointsController, EndpointSliceController, EndpointReadinessController, EndpointSliceMirroringController]
scenarios:
  follow-readiness: [&service {create: {service: web}}, &pod {create: {pod: web}}, unready: pod/web, ready: pod/web, delete: pod/web]
  drop-a-finished-pod: [create: {pod: web, restartPolicy: Never}, *service, finish: pod/web]
  follow-labels: [*pod, *service, {label: service/web, with: {team: a}}, {label: pod/web, with: {app: other}}]
  publish-unready-pods: [create: {pod: web, image: unready}, create: {service: web, publishNotReadyAddresses: true}, delete: pod/web]
  name-hosts-of-a-headless-service: [create: {pod: web, hostname: a, subdomain: web}, create: {service: web, clusterIP: None, ports: null}]
  resolve-named-ports:
  - create: {pod: web, container: {ports: [{name: http, containerPort: 8080}]}}
  - &named {create: {service: web, ports: [{port: 80, targetPort: http, appProtocol: http}]}}
  resolve-the-port-of-a-sidecar:
  - create: {pod: web, initContainers: [{name: proxy, image: v1, restartPolicy: Always, ports: [{name: http, containerPort: 8080}]}]}
  - *named
  pod-lacks-the-named-port: [*pod, *named]
  follow-a-changed-port: [*pod, *service, {set: service/web, to: {ports: [{port: 80, targetPort: 81}]}}]
  go-with-their-service: [*pod, *service, delete: service/web]
  come-back: [*pod, *service, delete: endpoints/web, {delete: endpointslice/web, wait: 3}]
  are-not-made-for-an-alias: [*pod, create: {service: web, type: ExternalName, externalName: a.test}]
  are-refused: [*pod, refuse: CREATE endpoint.*, *service]
  hints-follow-the-distribution:
  - nodes: 1
  - &zone {label: node/$ns-n1, with: {topology.kubernetes.io/zone: a}}
  - *pod
  - create: {service: web, trafficDistribution: PreferClose}
  - {set: service/web, to: {trafficDistribution: PreferSameNode}}
  - {set: service/web, to: {trafficDistribution: null}}
  hints-need-readiness:
  - nodes: 1
  - *zone
  - create: {pod: web, image: unready}
  - create: {service: web, trafficDistribution: PreferSameZone}
  - ready: pod/web
  - unready: pod/web
  hints-without-zones:
  - *pod
  - create: {service: web, trafficDistribution: PreferSameNode}
  - {set: service/web, to: {trafficDistribution: PreferSameZone}}
  mirror-follows-changes:
  - &manual {create: {service: db, selector: null}}
  - &addresses {create: {endpoints: db}}
  - {patch: endpoints/db, with: {subsets: [{addresses: [{ip: 192.0.2.2}], notReadyAddresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}}
  - {annotate: endpoints/db, with: {team: a, kubectl.kubernetes.io/last-applied-configuration: "{}"}}
  mirror-splits-families: [*manual, create: {endpoints: db, subsets: [{addresses: [{ip: 192.0.2.1}, {ip: "2001:db8::1"}], ports: [{port: 80}]}]}]
  mirror-can-be-skipped: [*addresses, *manual, {label: endpoints/db, with: {endpointslice.kubernetes.io/skip-mirror: "true"}}]
  mirror-ends-with-a-selector: [*manual, *addresses, {set: service/db, to: {selector: {app: db}}}]
  manual-addresses-and-a-deleted-service: [*manual, *addresses, delete: service/db]
