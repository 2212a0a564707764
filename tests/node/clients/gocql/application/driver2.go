package main

import (
	"github.com/apache/cassandra-gocql-driver/v2"
	"github.com/apache/cassandra-gocql-driver/v2/lz4"
)

type session2 struct{ *gocql.Session }

func connect2(hosts []string) (driver, error) {
	cluster := gocql.NewCluster(hosts...)
	cluster.Timeout, cluster.ConnectTimeout = requestMax, requestMax
	cluster.MaxWaitSchemaAgreement = agreementMax
	cluster.ReconnectInterval = reconnectInterval
	cluster.Compressor = lz4.LZ4Compressor{}
	cluster.Authenticator = gocql.PasswordAuthenticator{Username: username, Password: password}
	session, err := cluster.CreateSession()
	return session2{session}, err
}

func (s session2) execute(statement string) error { return s.Query(statement).Exec() }

func (s session2) tables(keyspace string) (map[string][]string, error) {
	known, err := s.KeyspaceMetadata(keyspace)
	if err != nil {
		return nil, err
	}
	tables := map[string][]string{}
	for name, table := range known.Tables {
		tables[name] = table.OrderedColumns
	}
	return tables, nil
}
