covers: [DefinitionController, ApiServiceController]
parts:
- &spec
  group: $ns.test
  scope: Namespaced
  names: {kind: Thing, plural: things, shortNames: [th]}
  versions: [&v1 {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
- &things {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: things.$ns.test}, spec: *spec}
scenarios:
  established-and-deleted:
  - create: *things
  - delete: crd/things.$ns.test
  kind-is-taken:
  - create: *things
  - create: {<<: *things, metadata: {name: others.$ns.test}, spec: {<<: *spec, names: {kind: Thing, plural: others, singular: other}}}
  short-name-is-taken:
  - create: *things
  - create: {<<: *things, metadata: {name: others.$ns.test}, spec: {<<: *spec, names: {kind: Other, plural: others, shortNames: [th]}}}
  - delete: crd/things.$ns.test
  stored-version-changes:
  - create: *things
  - {set: crd/things.$ns.test, to: {versions: [{<<: *v1, storage: false}, {<<: *v1, name: v2}]}}
