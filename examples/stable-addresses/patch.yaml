# For `kubectl patch statefulset/db --patch-file`, after services.yaml. It keeps the container's args, and restarts no pod.
spec:
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  template:
    spec:
      enableServiceLinks: true
      containers:
      - name: scylla
        command:
        - bash
        - -c
        - |
          pod=${HOSTNAME//-/_}; service=${pod^^}_SERVICE_HOST
          exec /docker-entrypoint.py --broadcast-address "${!service:?create the Service of this pod}" "$@"
        - entrypoint
