// Usage: etcd-smoke URL. Uses an empty keyspace with etcd's Go client, and fails at the first wrong
// result.
package main

import (
	"context"
	"crypto/rand"
	"os"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Several ticks of the server's keepalive.
const idleTime = 11 * time.Second

var ctx = context.Background()

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:]}))
	for _, check := range []func(*clientv3.Client){largeValues, leases, errors, idleWatch} {
		check(client)
	}
}

// Together, they exceed the server's window in both directions.
func largeValues(client *clientv3.Client) {
	watchCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	watch := client.Watch(watchCtx, "go/large", clientv3.WithCreatedNotify())
	expect((<-watch).Created)
	for range 4 {
		value := strings.Repeat(rand.Text(), 50_000)
		must(client.Put(ctx, "go/large", value))
		expect(string(must(client.Get(ctx, "go/large")).Kvs[0].Value) == value)
		expect(string((<-watch).Events[0].Kv.Value) == value)
	}
}

func leases(client *clientv3.Client) {
	lease := must(client.Grant(ctx, 600)).ID
	must(client.Put(ctx, "go/leased", "1", clientv3.WithLease(lease)))
	expect((<-must(client.KeepAlive(ctx, lease))).TTL == 600)
	must(client.Revoke(ctx, lease))
	expect(must(client.Get(ctx, "go/leased")).Count == 0)
}

func errors(client *clientv3.Client) {
	_, err := client.Put(ctx, "go/orphan", "1", clientv3.WithLease(1))
	expect(err == rpctypes.ErrLeaseNotFound)
	// The server responds before the request has ended, which must not harm the next call.
	for range 10 {
		_, err = client.Put(ctx, "go/huge", strings.Repeat("x", 2_000_000))
		expect(err == rpctypes.ErrRequestTooLarge)
	}
}

// It uses the bare stream, because the client would hide a lost connection.
func idleWatch(client *clientv3.Client) {
	stream := must(pb.NewWatchClient(client.ActiveConnection()).Watch(ctx))
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("go/idle")}}
	expect(stream.Send(&pb.WatchRequest{RequestUnion: create}) == nil)
	expect(must(stream.Recv()).Created)
	time.Sleep(idleTime)
	must(client.Put(ctx, "go/idle", "1"))
	expect(len(must(stream.Recv()).Events) == 1)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expect(isTrue bool) {
	if !isTrue {
		panic("wrong result")
	}
}
