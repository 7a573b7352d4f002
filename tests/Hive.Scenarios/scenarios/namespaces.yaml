covers: [NamespaceController, NamespaceContentsController]
parts:
- &delete {delete: namespace/$ns, until: 'Namespace \$ns: .*NamespaceContentRemaining'}
- &held {finalizers: [scenarios.test/hold]}
scenarios:
  contents-are-deleted:
  - create: [{configmap: a}, {note: a}]
  - {delete: namespace/$ns, until: namespaces/finalize}
  pods-go-first:
  - create: [{pod: web, image: slow, terminationGracePeriodSeconds: 10}, {networkpolicy: closed}, {serviceaccount: web}]
  - {delete: namespace/$ns, until: DELETE pods}
  - {stop: pod/web, until: namespaces/finalize}
  finalizer-of-an-object:
  - create: {note: a, metadata: *held}
  - *delete
  - {create: {configmap: late}, mayFail: true}
  finalizer-of-the-namespace:
  - {patch: namespace/$ns, with: {metadata: *held}}
  - *delete
  - {patch: namespace/$ns, with: {metadata: {finalizers: null}}}
  deletion-is-refused:
  - [{refuse: DELETE notes}, {create: [{note: a}, {configmap: a}]}]
  - *delete
  default-account-returns:
  - delete: serviceaccount/default
  authority-returns:
  - delete: configmap/kube-root-ca.crt
  authority-is-corrected:
  - {patch: configmap/kube-root-ca.crt, with: {data: {other: x}}}
  refused-account-does-not-hold-the-authority:
  - [{refuse: CREATE serviceaccounts}, {delete: serviceaccount/default}, {delete: configmap/kube-root-ca.crt}]
