module group0/tests/node/clients/gocql

go 1.27

require (
	github.com/apache/cassandra-gocql-driver/v2 v2.2.0
	github.com/gocql/gocql v1.7.0
)

require (
	github.com/golang/snappy v0.0.3 // indirect
	github.com/hailocab/go-hostpool v0.0.0-20160125115350-e80d13ce29ed // indirect
	github.com/pierrec/lz4/v4 v4.1.27 // indirect
	github.com/rogpeppe/go-internal v1.9.0 // indirect
	gopkg.in/inf.v0 v0.9.1 // indirect
)
