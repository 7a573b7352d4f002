# A pod on the second node, which lies outside the guest.
apiVersion: v1
kind: Pod
metadata:
  name: neighbour
spec:
  nodeName: neighbour
  terminationGracePeriodSeconds: 1
  containers:
    - name: client
      image: hive.io/host:1
      command: [sleep, infinity]
