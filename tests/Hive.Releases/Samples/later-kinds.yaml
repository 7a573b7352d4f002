# Objects of kinds that the first release does not have.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: item, namespace: PART}
rules: [{apiGroups: [""], resources: [configmaps], verbs: [get, list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: item, namespace: PART}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: item}
subjects: [{kind: ServiceAccount, name: item, namespace: PART}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: combs.PART.example.com}
spec:
  group: PART.example.com
  scope: Namespaced
  names: {plural: combs, singular: comb, kind: Comb}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {cells: {type: integer}}}}}}
