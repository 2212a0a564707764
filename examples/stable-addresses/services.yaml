# One Service for each pod of the StatefulSet db. Its ClusterIP becomes the address of that ScyllaDB node.
apiVersion: v1
kind: Service
metadata: {name: db-0}
spec:
  selector: {statefulset.kubernetes.io/pod-name: db-0}
  publishNotReadyAddresses: true
  ports: [{name: peers, port: 7000}, {name: peers-tls, port: 7001}]
---
apiVersion: v1
kind: Service
metadata: {name: db-1}
spec:
  selector: {statefulset.kubernetes.io/pod-name: db-1}
  publishNotReadyAddresses: true
  ports: [{name: peers, port: 7000}, {name: peers-tls, port: 7001}]
---
apiVersion: v1
kind: Service
metadata: {name: db-2}
spec:
  selector: {statefulset.kubernetes.io/pod-name: db-2}
  publishNotReadyAddresses: true
  ports: [{name: peers, port: 7000}, {name: peers-tls, port: 7001}]
