# In the operator's own namespace: the Lease of the leader, and that with the granted evictions.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
