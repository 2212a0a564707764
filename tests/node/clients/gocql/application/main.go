// An application with the Go driver. application.rs describes what it does and prints.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"time"
)

const (
	requestMax = 20 * time.Second
	// If a node closes the connection right after a change, the drivers wait for this time: they ask for the schema
	// versions on that connection only.
	agreementMax = 2 * time.Second
	// The default is a minute, in which a driver that missed the events of several restarts has no host.
	reconnectInterval = time.Second
	pause             = 500 * time.Millisecond
)

var username, password = os.Getenv("CQL_USERNAME"), os.Getenv("CQL_PASSWORD")

// The part of a driver that the application uses.
type driver interface {
	execute(statement string) error
	// The columns of each table of a keyspace.
	tables(keyspace string) (map[string][]string, error)
	Close()
}

func main() {
	connect := map[string]func([]string) (driver, error){
		"gocql1": connect1, "gocql2": connect2, "gocql_scylla": connect1,
	}[os.Args[1]]
	if err := run(connect, os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(connect func([]string) (driver, error), name string, hosts []string) error {
	session, err := connect(hosts)
	if err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	defer session.Close()
	fmt.Println("connected")
	stop := make(chan struct{})
	go func() {
		bufio.NewReader(os.Stdin).ReadString('\n')
		close(stop)
	}()
	for number := 1; ; number++ {
		select {
		case <-stop:
			return see(connect, hosts)
		default:
		}
		table := fmt.Sprintf("%s_%d", name, number)
		widened := change(session, "create", table, "CREATE TABLE w.%s (a int PRIMARY KEY, b text)") &&
			change(session, "alter", table, "ALTER TABLE w.%s ADD wide bigint")
		if widened && number%2 == 0 {
			change(session, "drop", table, "DROP TABLE w.%s")
		}
	}
}

func change(session driver, kind, table, statement string) bool {
	time.Sleep(pause)
	if err := session.execute(fmt.Sprintf(statement, table)); err != nil {
		fmt.Println("failed", kind, table, strings.ReplaceAll(err.Error(), "\n", " "))
		return false
	}
	fmt.Println("done", kind, table)
	return true
}

// Reads the schema metadata in a new session: the old one keeps tables whose events it missed during a restart.
func see(connect func([]string) (driver, error), hosts []string) error {
	session, err := connect(hosts)
	if err != nil {
		return fmt.Errorf("connect again: %w", err)
	}
	defer session.Close()
	tables, err := session.tables("w")
	for table, columns := range tables {
		fmt.Println("sees", table, strings.Join(columns, " "))
	}
	return err
}
