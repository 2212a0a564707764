# Every key that this release accepts. No server listens on these ports.
current-context: plain
contexts:
  plain:
    hosts: [127.0.0.1, 127.0.0.2]
    cql-port: 1
    api-port: 2
    metrics-port: 3
    timeout: 30s
    ssh: no
    unit: scylla-server
  login:
    hosts: 127.0.0.1:1
    user: ops
    password-file: ~/secrets/password
  cqlsh:
    hosts: 127.0.0.1:1
    cqlshrc: cqlshrc
  tls:
    hosts: 127.0.0.1:1
    ca: ca.pem
    cert: client.pem
    key: client.key
    key-password-file: key-password
    server-name: db.example.org
    skip-name-check: false
  machines:
    hosts: 127.0.0.1:1
    ssh: true
    ssh-user: scyllaadm
    ssh-config: ssh_config
