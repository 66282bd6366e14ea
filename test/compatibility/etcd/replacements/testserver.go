// Package testserver replaces the package that gives Kubernetes' storage tests an embedded etcd.
package testserver

import (
	"testing"
	"time"

	"go.etcd.io/etcd/client/v3/kubernetes"

	"matrixkv/test/etcd/keyspace"
)

// Config replaces etcd's embed.Config. A keyspace ignores it, and sends progress every 5 s.
type Config struct{ WatchProgressNotifyInterval time.Duration }

func NewTestConfig(testing.TB) *Config { return &Config{} }

// RunEtcd returns a client of a new keyspace, which spreads its calls over all nodes.
func RunEtcd(t testing.TB, _ *Config) *kubernetes.Client {
	client, err := kubernetes.New(keyspace.New(t, 0).Config(keyspace.Endpoints()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	countReads(client)
	return client
}
