// Package queues tests the Lock and Election services together with the locks and elections that
// etcd's Go client builds from keys. Both use the same keys, so they must exclude each other.
package queues

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"

	"matrixkv/test/etcd/keyspace"
)

var name = []byte("queue")

func TestLockServiceAndMutexExcludeEachOther(t *testing.T) {
	ctx, space := t.Context(), keyspace.New(t, 0)
	var holders atomic.Int32
	hold := func(session *concurrency.Session) {
		assert.EqualValues(t, 1, holders.Add(1))
		_, err := session.Client().Put(ctx, "guarded", "")
		assert.NoError(t, err)
		holders.Add(-1)
	}
	var running sync.WaitGroup
	for node := range keyspace.Endpoints() {
		remote, local := newSession(t, space, node), newSession(t, space, node)
		running.Go(func() {
			for range 10 {
				lock, err := locks(remote).Lock(ctx, lockRequest(remote))
				assert.NoError(t, err)
				hold(remote)
				_, err = locks(remote).Unlock(ctx, &v3lockpb.UnlockRequest{Key: lock.GetKey()})
				assert.NoError(t, err)
			}
		})
		running.Go(func() {
			mutex := concurrency.NewMutex(local, string(name))
			for range 10 {
				assert.NoError(t, mutex.Lock(ctx))
				hold(local)
				assert.NoError(t, mutex.Unlock(ctx))
			}
		})
	}
	running.Wait()
}

func TestWaiterLeavesQueueWhenCanceledAndLocksWhenHoldersLeaseEnds(t *testing.T) {
	ctx, space := t.Context(), keyspace.New(t, 0)
	holder, waiter := newSession(t, space, 0), newSession(t, space, 1)
	held, err := locks(holder).Lock(ctx, lockRequest(holder))
	require.NoError(t, err)
	queue := holder.Client().Watch(ctx, string(name), clientv3.WithPrefix(), clientv3.WithRev(held.Header.Revision+1))
	results := make(chan error)
	wait := func(ctx context.Context) {
		_, err := locks(waiter).Lock(ctx, lockRequest(waiter))
		results <- err
	}

	canceled, cancel := context.WithCancel(ctx)
	go wait(canceled)
	require.Equal(t, clientv3.EventTypePut, (<-queue).Events[0].Type)
	cancel()
	require.Error(t, <-results)
	require.Equal(t, clientv3.EventTypeDelete, (<-queue).Events[0].Type)

	go wait(ctx)
	require.Equal(t, clientv3.EventTypePut, (<-queue).Events[0].Type)
	require.NoError(t, holder.Close())
	require.NoError(t, <-results)
}

func TestElectionServiceAndClientAgreeOnLeader(t *testing.T) {
	ctx, space := t.Context(), keyspace.New(t, 0)
	remote := newSession(t, space, 0)
	service := v3electionpb.NewElectionClient(remote.Client().ActiveConnection())
	local := concurrency.NewElection(newSession(t, space, 1), string(name))
	_, err := service.Leader(ctx, &v3electionpb.LeaderRequest{Name: name})
	require.ErrorContains(t, err, concurrency.ErrElectionNoLeader.Error())
	observer, err := service.Observe(ctx, &v3electionpb.LeaderRequest{Name: name})
	require.NoError(t, err)
	requireLeader := func(value string) {
		observed, err := observer.Recv()
		require.NoError(t, err)
		require.Equal(t, value, string(observed.Kv.Value))
		leader, err := local.Leader(ctx)
		require.NoError(t, err)
		require.Equal(t, value, string(leader.Kvs[0].Value))
	}

	won, err := service.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name, Lease: int64(remote.Lease()), Value: []byte("first")})
	require.NoError(t, err)
	requireLeader("first")
	elected := make(chan error)
	go func() { elected <- local.Campaign(ctx, "third") }()
	proclamation := &v3electionpb.ProclaimRequest{Leader: won.Leader, Value: []byte("second")}
	_, err = service.Proclaim(ctx, proclamation)
	require.NoError(t, err)
	requireLeader("second")
	_, err = service.Resign(ctx, &v3electionpb.ResignRequest{Leader: won.Leader})
	require.NoError(t, err)
	require.NoError(t, <-elected)
	requireLeader("third")
	_, err = service.Proclaim(ctx, proclamation)
	require.ErrorContains(t, err, concurrency.ErrElectionNotLeader.Error())
}

func newSession(t *testing.T, space keyspace.Keyspace, node int) *concurrency.Session {
	client, err := clientv3.New(space.Config(keyspace.Endpoints()[node]))
	require.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	session, err := concurrency.NewSession(client)
	require.NoError(t, err)
	return session
}

func locks(session *concurrency.Session) v3lockpb.LockClient {
	return v3lockpb.NewLockClient(session.Client().ActiveConnection())
}

func lockRequest(session *concurrency.Session) *v3lockpb.LockRequest {
	return &v3lockpb.LockRequest{Name: name, Lease: int64(session.Lease())}
}
