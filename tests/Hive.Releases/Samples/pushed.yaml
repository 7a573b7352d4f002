# A pod that prints the file of the pushed image, and ends. The image has no program, so the pod gets that of the machine.
apiVersion: v1
kind: Pod
metadata: {name: reader, namespace: PART}
spec:
  restartPolicy: Never
  volumes: [{name: program, hostPath: {path: /bin/busybox}}]
  containers:
    - name: main
      image: sample:1
      command: [/busybox, cat, /page]
      volumeMounts: [{name: program, mountPath: /busybox, readOnly: true}]
