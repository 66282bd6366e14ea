// These functions replace those of the same names in the framework of etcd's integration tests. A
// cluster becomes a new keyspace, and its members become the nodes. A test is skipped as soon as it
// needs more than a client.
package integration

import (
	"testing"

	"go.etcd.io/etcd/client/pkg/v3/testutil"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/keyspace"
)

// The tests of a package run one at a time.
var current struct {
	test     testutil.TB
	keyspace keyspace.Keyspace
}

func NewCluster(t testutil.TB, cfg *ClusterConfig) *Cluster {
	switch {
	case cfg.ClientTLS != nil:
		t.Skip("It configures the server's certificates")
	case cfg.MaxTxnOps != 0 && cfg.MaxTxnOps != embed.DefaultMaxTxnOps,
		cfg.MaxRequestBytes != 0 && cfg.MaxRequestBytes != embed.DefaultMaxRequestBytes,
		cfg.GRPCAdditionalServerOptions != nil:
		t.Skip("It changes the server's request limits")
	case cfg.WatchProgressNotifyInterval != 0:
		t.Skip("It changes the server's progress interval")
	}
	current.test, current.keyspace = t, keyspace.New(t, cfg.QuotaBackendBytes)
	cluster, endpoints := &Cluster{Cfg: cfg}, keyspace.Endpoints()
	for index := range cfg.Size {
		member := &Member{
			GRPCURL:                  endpoints[index%len(endpoints)],
			ClientMaxCallSendMsgSize: cfg.ClientMaxCallSendMsgSize,
			ClientMaxCallRecvMsgSize: cfg.ClientMaxCallRecvMsgSize,
		}
		member.Logger = zap.NewNop()
		client, err := NewClientV3(member)
		if err != nil {
			t.Fatal(err)
		}
		// A test may be skipped before it has deferred the end of its cluster.
		t.Cleanup(func() { client.Close() })
		member.Client = client
		cluster.Members = append(cluster.Members, member)
	}
	return cluster
}

func NewClient(_ testing.TB, cfg clientv3.Config) (*clientv3.Client, error) {
	return newClientV3(cfg)
}

func newClientV3(cfg clientv3.Config) (*clientv3.Client, error) {
	cfg.DialOptions, cfg.Logger = append(cfg.DialOptions, current.keyspace.DialOptions()...), zap.NewNop()
	return clientv3.New(cfg)
}

func (c *Cluster) Terminate(testutil.TB) {
	for _, member := range c.Members {
		if member.Client != nil {
			member.Client.Close()
		}
	}
}

func (m *Member) Stop(t testutil.TB) { t.Skip("It stops a member") }

func (m *Member) Bridge() Bridge {
	current.test.Skip("It cuts a member's connections")
	return nil
}

func (m *Member) Pause() { current.test.Skip("It cuts a member's connections") }

func (m *Member) InjectPartition(testutil.TB, ...*Member) { m.Pause() }

func (m *Member) Metric(string, ...string) (string, error) {
	current.test.Skip("It reads etcd's metrics")
	return "", nil
}

func (c *Cluster) AddAndLaunchLearnerMember(t testutil.TB) { t.Skip("It adds a member") }

// With fewer members than nodes, it returns the first, because none may be the leader.
func (c *Cluster) WaitMembersForLeader(t testing.TB, members []*Member) int {
	for {
		for index, member := range members {
			status, err := member.Client.Status(t.Context(), member.GRPCURL)
			if err != nil {
				t.Fatal(err)
			}
			if status.Leader == status.Header.MemberId || len(members) < len(keyspace.Endpoints()) {
				return index
			}
		}
	}
}
