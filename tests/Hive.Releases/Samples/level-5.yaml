# Kinds and fields of format level 5.
apiVersion: storage.k8s.io/v1
kind: VolumeAttributesClass
metadata: {name: PART}
driverName: example.com
parameters: {speed: high}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: item, namespace: PART}
spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}]}}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: item, namespace: PART}
template: {spec: {resources: {limits: {cpu: "1"}}, containers: [{name: main, image: none}]}}
