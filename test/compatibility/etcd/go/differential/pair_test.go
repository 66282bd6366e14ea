package differential

import (
	"context"
	"net/url"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"matrixkv/test/etcd/keyspace"
)

const responseWithin = time.Minute

// A pair is an etcd and a keyspace with the same history. The first difference ends its test.
type pair struct {
	t      *testing.T
	random *generator
	// The number of the current random call.
	number int
	// Counts the calls by their method or their error, and the events.
	tally map[string]int
	etcd  *grpc.ClientConn
	nodes []*grpc.ClientConn
	// Empty for a call without a user.
	caller tokens
	watches
}

type response interface {
	proto.Message
	GetHeader() *pb.ResponseHeader
}

func newPair(t *testing.T, random *generator) *pair {
	p := &pair{t: t, random: random, tally: map[string]int{}, etcd: dial(t, startEtcd(t))}
	options := keyspace.New(t, 0).DialOptions()
	for _, endpoint := range keyspace.Endpoints() {
		p.nodes = append(p.nodes, dial(t, strings.TrimPrefix(endpoint, "http://"), options...))
	}
	return p
}

// compare sends the call to etcd and to any node, and returns whether it has succeeded.
func (p *pair) compare(c call) bool {
	ctx, cancel := context.WithTimeout(p.t.Context(), responseWithin)
	defer cancel()
	want, wantErr := c.send(withToken(ctx, p.caller.want), p.etcd)
	got, gotErr := c.send(withToken(ctx, p.caller.got), pick(p.random, p.nodes...))
	if wantErr != nil || gotErr != nil {
		if !proto.Equal(status.Convert(wantErr).Proto(), status.Convert(gotErr).Proto()) {
			p.fail(c.request, []any{wantErr, want}, []any{gotErr, got})
		}
		p.tally["error: "+status.Convert(wantErr).Message()]++
		return false
	}
	p.requireEqual(c.request, want, got)
	p.tally[c.name]++
	p.random.revision = want.GetHeader().GetRevision()
	return true
}

func withToken(ctx context.Context, token string) context.Context {
	if token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "token", token)
}

func (p *pair) requireEqual(request proto.Message, want, got response) {
	for _, header := range []*pb.ResponseHeader{want.GetHeader(), got.GetHeader()} {
		if header != nil {
			header.ClusterId, header.MemberId, header.RaftTerm = 0, 0, 0
		}
	}
	if !proto.Equal(want, got) {
		p.fail(request, want, got)
	}
}

func (p *pair) fail(request, want, got any) {
	const format = "call %d at revision %d: %T %.3000v\netcd:     %.3000v\nkeyspace: %.3000v"
	p.t.Fatalf(format, p.number, p.random.revision, request, request, want, got)
}

func (p *pair) compact() {
	// etcd reads the previous value of an event only when it sends it.
	p.compareEvents()
	request := p.random.compactionRequest()
	if p.compare(compactCall(request)) {
		p.random.compacted = request.Revision
	}
}

func startEtcd(t *testing.T) string {
	config := embed.NewConfig()
	config.Dir, config.UnsafeNoFsync, config.LogLevel = t.TempDir(), true, "fatal"
	// The tokens of a keyspace do not expire.
	config.AuthTokenTTL, config.BcryptCost = 86_400, 4
	anyPort := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	config.ListenClientUrls, config.AdvertiseClientUrls = anyPort, anyPort
	config.ListenPeerUrls, config.AdvertisePeerUrls = anyPort, anyPort
	config.InitialCluster = config.InitialClusterFromName(config.Name)
	etcd, err := embed.StartEtcd(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(etcd.Close)
	<-etcd.Server.ReadyNotify()
	return etcd.Clients[0].Addr().String()
}

// dial bypasses etcd's client, which would retry calls and translate their errors.
func dial(t *testing.T, address string, options ...grpc.DialOption) *grpc.ClientConn {
	options = append(options,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))
	connection, err := grpc.NewClient(address, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { connection.Close() })
	return connection
}
