# What all scenarios share.
watched: [
  volumeattributesclasses,
  pods, events, namespaces, nodes, serviceaccounts, configmaps, secrets, services, endpoints, endpointslices, networkpolicies,
  deployments, replicasets, replicationcontrollers, statefulsets, daemonsets, controllerrevisions, jobs, cronjobs,
  horizontalpodautoscalers, poddisruptionbudgets, resourcequotas, persistentvolumeclaims, persistentvolumes, volumeattachments,
  rolebindings, clusterroles, certificatesigningrequests, customresourcedefinitions, apiservices, herds, notes]
definitions:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: notes.scenarios.test}
  spec:
    group: scenarios.test
    scope: Namespaced
    names: {kind: Note, plural: notes}
    versions: [&version {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: herds.scenarios.test}
  spec:
    group: scenarios.test
    scope: Namespaced
    names: {kind: Herd, plural: herds}
    versions:
    - <<: *version
      subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .spec.selector}}
objects:
- {apiVersion: v1, kind: Service, metadata: {name: metrics}, spec: {type: ExternalName, externalName: 127.0.0.1}}
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1beta1.metrics.k8s.io}
  spec: &metrics
    group: metrics.k8s.io
    version: v1beta1
    groupPriorityMinimum: 100
    versionPriority: 100
    insecureSkipTLSVerify: true
    service: {namespace: default, name: metrics, port: $port}
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1beta1.external.metrics.k8s.io}
  spec: {<<: *metrics, group: external.metrics.k8s.io}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: recorder}
  webhooks:
  - name: recorder.scenarios.test
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 30
    clientConfig: {url: $url/admit, caBundle: $authority}
    rules: [{operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"]}]
    matchConditions:
    - name: not-routine
      expression: >-
        !request.?namespace.orValue('').startsWith('case1') ||
        !(request.operation + ' ' + request.resource.resource + '/' + request.?subResource.orValue('')).matches('^($routine)/?$')
    - name: of-controllers
      expression: request.dryRun || (request.userInfo.username.startsWith('system:') && !(request.resource.resource in ['events', 'leases']))
