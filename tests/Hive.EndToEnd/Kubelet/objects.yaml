# The objects that the compared pods refer to. Hive makes the first two itself, but the kubelet's cluster has no controllers.
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: kube-root-ca.crt}, data: {ca.crt: none}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: settings}
  data: {COLOR: blue, app.conf: "a=1", EMPTY: "", REFERENCE: "$(COLOR)"}
  binaryData: {binary: Ynl0ZXM=}
- apiVersion: v1
  kind: Secret
  metadata: {name: login}
  stringData: {2FA_REQUIRED: "true", USER_NAME: alice, COLOR: red}
