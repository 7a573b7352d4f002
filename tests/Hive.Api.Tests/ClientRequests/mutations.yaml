# Mutating policies with the answers of kube-apiserver. MutationCases.cs has the format.
label:
  apply: 'Object{metadata: Object.metadata{labels: {"a": "b"}}}'
  metadata/labels/a: 201 b
new-container-comes-after-the-others:
  apply: 'Object{spec: Object.spec{containers: [Object.spec.containers{name: "side", image: "s:1"}]}}'
  spec/containers/1/name: 201 side
  spec/containers/1/imagePullPolicy: 201 IfNotPresent
  spec/containers/1/volumeMounts/0/readOnly: 201 true
each-container:
  apply: >
    Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name,
      env: [Object.spec.containers.env{name: "TZ", value: "UTC"}]})}}
  spec/containers/0/env: '201 [{"name":"A","value":"1"},{"name":"TZ","value":"UTC"}]'
maps-as-objects:
  apply: 'Object{spec: Object.spec{securityContext: {"runAsUser": 7}}}'
  spec/securityContext/runAsUser: 201 7
optional-field:
  apply: 'Object{spec: Object.spec{?hostname: object.spec.?subdomain, ?subdomain: optional.of("s")}}'
  spec/hostname: "201"
  spec/subdomain: 201 s
empty-object: {apply: 'Object{}', kind: 201 Pod}
empty-map: {apply: 'Object{metadata: Object.metadata{annotations: {}}}', kind: 201 Pod}
atomic-list:
  apply: 'Object{spec: Object.spec{tolerations: [Object.spec.tolerations{operator: "Exists"}]}}'
  reason: 403 Invalid
atomic-map: {apply: 'Object{spec: Object.spec{nodeSelector: {"a": "b"}}}', reason: 403 Invalid}
unknown-field: {apply: 'Object{spec: Object.spec{other: 1}}', reason: 403 Invalid}
wrong-type: {apply: 'Object{spec: Object.spec{hostname: 1}}', reason: 403 Invalid}
wrong-type-name: {apply: 'Object{spec: Object.status{hostname: "a"}}', reason: 403 Invalid}
item-without-key:
  apply: 'Object{spec: Object.spec{containers: [Object.spec.containers{image: "a"}]}}'
  reason: 422 Invalid
invalid-result: {apply: 'Object{spec: Object.spec{hostname: "A B"}}', reason: 422 Invalid}
other-namespace: {apply: 'Object{metadata: Object.metadata{namespace: "default"}}', reason: 400 BadRequest}
other-name: {apply: 'Object{metadata: Object.metadata{name: "chosen"}}', metadata/name: 201 chosen}
new-object-has-no-identity:
  apply: 'Object{spec: Object.spec{hostname: string(has(object.metadata.name) || has(object.metadata.uid))}}'
  spec/hostname: 201 false

escaped-key:
  patch: '[JSONPatch{op: "add", path: "/metadata/labels/" + jsonpatch.escapeKey("a.b/c"), value: "d"}]'
  metadata/labels: '201 {"a.b/c":"d","case":"escaped-key"}'
object-as-value:
  patch: '[JSONPatch{op: "add", path: "/spec/containers/0", value: Object.spec.containers{name: "s", image: "s", args: ["a"]}}]'
  spec/containers/0/args/0: 201 a
copy-and-remove:
  patch: >
    [JSONPatch{op: "copy", from: "/spec/containers/0/name", path: "/spec/hostname"},
     JSONPatch{op: "remove", path: "/spec/containers/0/env"}]
  spec/hostname: 201 c
  spec/containers/0/env: "201"
failed-test:
  patch: >
    [JSONPatch{op: "add", path: "/spec/hostname", value: "a"}, JSONPatch{op: "test", path: "/spec/dnsPolicy", value: "None"}]
  spec/hostname: "201"
no-operations: {patch: 'false ? [JSONPatch{op: "remove", path: "/spec"}] : []', kind: 201 Pod}
missing-path: {patch: '[JSONPatch{op: "add", path: "/spec/affinity/a", value: 1}]', reason: 403 Invalid}
unknown-operation: {patch: '[JSONPatch{op: "other", path: "/spec"}]', reason: 403 Invalid}
unreadable-result:
  patch: '[JSONPatch{op: "add", path: "/spec/other", value: 1}]'
  spec: {failurePolicy: Ignore}
  reason: 500 InternalError

error: {apply: &error 'Object{spec: Object.spec{hostname: object.nothing}}', reason: 403 Invalid}
ignored-error-keeps-other-mutations:
  apply: *error
  patch: &host '[JSONPatch{op: "add", path: "/spec/hostname", value: "h"}]'
  spec: {failurePolicy: Ignore}
  spec/hostname: 201 h
later-mutation-sees-defaults-and-new-variables:
  spec: {variables: [{name: last, expression: 'object.spec.containers[size(object.spec.containers) - 1]'}]}
  apply: 'Object{spec: Object.spec{containers: [Object.spec.containers{name: variables.last.name + "2", image: "s:1"}]}}'
  patch: '[JSONPatch{op: "add", path: "/spec/hostname", value: variables.last.imagePullPolicy.lowerAscii()}]'
  spec/hostname: 201 ifnotpresent
false-condition: {patch: *host, spec: {matchConditions: [{name: a, expression: 'has(object.spec.os)'}]}, spec/hostname: "201"}
failed-condition: {patch: *host, spec: {matchConditions: [{name: a, expression: 'object.a == 1'}]}, reason: 403 Invalid}
authorizer:
  patch: *host
  spec: {matchConditions: [{name: a, expression: 'authorizer.requestResource.check("create").allowed()'}]}
  spec/hostname: 201 h
request-and-namespace:
  apply: 'Object{spec: Object.spec{hostname: request.operation.lowerAscii() + namespaceObject.metadata.name}}'
  spec/hostname: 201 createmutations
runs-once:
  apply: &append 'Object{spec: Object.spec{hostname: object.spec.?hostname.orValue("") + "x"}}'
  spec/hostname: 201 x
runs-again: {apply: *append, spec: {reinvocationPolicy: IfNeeded}, spec/hostname: 201 xx}
parameter:
  apply: 'Object{spec: Object.spec{hostname: params.data.host}}'
  spec: &maps {paramKind: {apiVersion: v1, kind: ConfigMap}}
  binding: {paramRef: {name: one, parameterNotFoundAction: Deny}}
  spec/hostname: 201 one
each-parameter:
  apply: *append
  spec: *maps
  binding: {paramRef: {selector: {matchLabels: {a: b}}, parameterNotFoundAction: Deny}}
  spec/hostname: 201 xx
missing-parameter: {patch: *host, spec: *maps, binding: {paramRef: {name: none, parameterNotFoundAction: Deny}}, reason: 403 Forbidden}
optional-parameter: {patch: *host, spec: *maps, binding: {paramRef: {name: none, parameterNotFoundAction: Allow}}, spec/hostname: "201"}

no-mutation: {refused: spec.mutations}
no-reinvocation-policy: {patch: *host, spec: {reinvocationPolicy: null}, refused: spec.reinvocationPolicy}
no-expression: {spec: {mutations: [{patchType: JSONPatch}]}, refused: "spec.mutations[0].jsonPatch"}
unknown-patch-type: {spec: {mutations: [{patchType: Other}]}, refused: "spec.mutations[0].patchType"}
both-expressions:
  spec: {mutations: [{patchType: JSONPatch, jsonPatch: {expression: *host}, applyConfiguration: {expression: 'Object{}'}}]}
  refused: spec.mutations[0].applyConfiguration
map-as-result: {apply: '{"a": 1}', refused: &apply "spec.mutations[0].applyConfiguration.expression"}
part-as-result: {apply: 'Object.spec{}', refused: *apply}
unknown-type: {apply: 'Object{spec: Other{}}', refused: *apply}
unknown-field-of-patch: {patch: '[JSONPatch{other: 1}]', refused: &patch "spec.mutations[0].jsonPatch.expression"}
number-as-path: {patch: '[JSONPatch{op: "remove", path: 1}]', refused: *patch}
object-in-variable: {patch: *host, spec: {variables: [{name: a, expression: 'Object{}'}]}, refused: "spec.variables[0].expression"}
variable-in-condition:
  patch: *host
  spec: {variables: [{name: a, expression: 'true'}], matchConditions: [{name: a, expression: variables.a}]}
  refused: spec.matchConditions[0].expression
deletion:
  patch: *host
  spec: {matchConstraints: {resourceRules: [{operations: [DELETE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]}}
  refused: spec.matchConstraints.resourceRules.operations

# kube-apiserver loads policies a moment later. The test waits until this one works.
last: {patch: *host, spec: *maps, binding: {paramRef: {name: one, parameterNotFoundAction: Deny}}, spec/hostname: 201 h}
