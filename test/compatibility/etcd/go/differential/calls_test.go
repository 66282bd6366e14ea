package differential

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// A call removes from its response only what depends on time or on the order of a Go map.
type call struct {
	name    string
	request proto.Message
	send    func(context.Context, *grpc.ClientConn) (response, error)
}

func rangeCall(request *pb.RangeRequest) call {
	return call{"Range", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewKVClient(c).Range(ctx, request)
	}}
}

// rangeStreamCall merges the chunks, whose sizes are the server's choice.
func rangeStreamCall(request *pb.RangeRequest) call {
	return call{"RangeStream", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		stream, err := pb.NewKVClient(c).RangeStream(ctx, request)
		merged := &pb.RangeResponse{}
		for err == nil {
			var chunk *pb.RangeStreamResponse
			if chunk, err = stream.Recv(); err != nil {
				break
			}
			if merged.Header != nil || merged.Count != 0 || merged.More {
				return nil, errors.New("a chunk before the last has a header, a count or more")
			}
			proto.Merge(merged, chunk.RangeResponse)
		}
		if errors.Is(err, io.EOF) {
			return merged, nil
		}
		return nil, err
	}}
}

func putCall(request *pb.PutRequest) call {
	return call{"Put", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewKVClient(c).Put(ctx, request)
	}}
}

func deleteCall(request *pb.DeleteRangeRequest) call {
	return call{"DeleteRange", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewKVClient(c).DeleteRange(ctx, request)
	}}
}

func txnCall(request *pb.TxnRequest) call {
	return call{"Txn", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewKVClient(c).Txn(ctx, request)
	}}
}

func compactCall(request *pb.CompactionRequest) call {
	return call{"Compact", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewKVClient(c).Compact(ctx, request)
	}}
}

func grantCall(request *pb.LeaseGrantRequest) call {
	return call{"LeaseGrant", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewLeaseClient(c).LeaseGrant(ctx, request)
	}}
}

// shortGrantCall lets the server choose the id, and ends the lease before another call can see it.
func shortGrantCall(seconds int64) call {
	request := &pb.LeaseGrantRequest{TTL: seconds}
	return call{"LeaseGrant", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		granted, err := pb.NewLeaseClient(c).LeaseGrant(ctx, request)
		if err != nil {
			return nil, err
		}
		// This fails if the lease has already expired. LeaseLeases shows any other failure.
		revokeCall(granted.ID).send(ctx, c)
		granted.ID = min(granted.ID, 1)
		return granted, nil
	}}
}

func revokeCall(id int64) call {
	request := &pb.LeaseRevokeRequest{ID: id}
	return call{"LeaseRevoke", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewLeaseClient(c).LeaseRevoke(ctx, request)
	}}
}

func keepAliveCall(id int64) call {
	request := &pb.LeaseKeepAliveRequest{ID: id}
	return call{"LeaseKeepAlive", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		stream, err := pb.NewLeaseClient(c).LeaseKeepAlive(ctx)
		if err == nil {
			err = stream.Send(request)
		}
		if err != nil {
			return nil, err
		}
		return stream.Recv()
	}}
}

func timeToLiveCall(id int64, keys bool) call {
	request := &pb.LeaseTimeToLiveRequest{ID: id, Keys: keys}
	return call{"LeaseTimeToLive", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		lease, err := pb.NewLeaseClient(c).LeaseTimeToLive(ctx, request)
		if err != nil {
			return nil, err
		}
		if lease.TTL <= lease.GrantedTTL && lease.TTL > lease.GrantedTTL/2 {
			lease.TTL = lease.GrantedTTL
		}
		slices.SortFunc(lease.Keys, bytes.Compare)
		return lease, nil
	}}
}

func leasesCall() call {
	request := &pb.LeaseLeasesRequest{}
	return call{"LeaseLeases", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		list, err := pb.NewLeaseClient(c).LeaseLeases(ctx, request)
		slices.SortFunc(list.GetLeases(), func(a, b *pb.LeaseStatus) int { return cmp.Compare(a.ID, b.ID) })
		return list, err
	}}
}
