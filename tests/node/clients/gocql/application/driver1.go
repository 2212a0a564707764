package main

import "github.com/gocql/gocql"

type session1 struct{ *gocql.Session }

func connect1(hosts []string) (driver, error) {
	cluster := gocql.NewCluster(hosts...)
	cluster.Timeout, cluster.ConnectTimeout = requestMax, requestMax
	cluster.MaxWaitSchemaAgreement = agreementMax
	cluster.ReconnectInterval = reconnectInterval
	cluster.Compressor = gocql.SnappyCompressor{}
	cluster.ProtoVersion = 3
	cluster.Authenticator = gocql.PasswordAuthenticator{Username: username, Password: password}
	session, err := cluster.CreateSession()
	return session1{session}, err
}

func (s session1) execute(statement string) error { return s.Query(statement).Exec() }

func (s session1) tables(keyspace string) (map[string][]string, error) {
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
