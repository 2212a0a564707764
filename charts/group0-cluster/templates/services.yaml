# For the nodes and the operator. It also contains pods that are not ready, because nodes have to
# find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cluster.name" . }}-peers
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
  {{- with include "cluster.protection" . | fromJson }}
  # The next `helm upgrade` keeps these protections as they are, unless its values decide.
  annotations:
    group0.dev/auth: {{ .auth | quote }}
    group0.dev/network-policy: {{ .networkPolicy | quote }}
  {{- end }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "cluster.selector" . | nindent 4 }}
  ports:
    - {name: peer, port: 7000, targetPort: peer}
    - {name: admin, port: 7001, targetPort: admin}
    - {name: rest, port: 10000, targetPort: rest}
    - {name: metrics, port: 9180, targetPort: metrics}
---
# For CQL clients. It contains only pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cluster.name" . }}
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "cluster.selector" . | nindent 4 }}
  ports:
    - {name: cql, port: 9042, targetPort: cql}
