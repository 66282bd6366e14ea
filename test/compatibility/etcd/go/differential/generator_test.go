package differential

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// etcd sorts up to 12 keys stably. With more, the order of keys that compare equal is arbitrary.
var keys = []string{"\x00", "a", "a\x00", "a/1", "a/2", "b", "c", "d", "e", "\x80", "\xff", "\xff\xff"}

// A generator draws requests, some of them invalid, near the state of its pair.
type generator struct {
	*rand.Rand
	revision, compacted int64
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

// sometimes returns the value or its type's zero.
func sometimes[T any](g *generator, share float64, value T) (result T) {
	if g.chance(share) {
		return value
	}
	return result
}

func several[T any](count int, draw func() T) []T {
	list := make([]T, count)
	for at := range list {
		list[at] = draw()
	}
	return list
}

func (g *generator) chance(share float64) bool { return g.Float64() < share }

func (g *generator) key() []byte { return sometimes(g, 0.997, []byte(pick(g, keys...))) }

func (g *generator) rangeEnd() []byte { return pick(g, nil, nil, g.key(), []byte{0}) }

func (g *generator) value() []byte { return sometimes(g, 0.95, fmt.Append(nil, "v", g.IntN(20))) }

func (g *generator) leaseID() int64 { return pick[int64](g, 1, 2, -3, math.MaxInt64) }

// enum returns one of the first values, and rarely one that the protocol does not define. A node
// rejects a negative one as malformed.
func (g *generator) enum(count int32) int32 {
	if g.chance(0.003) {
		return count
	}
	return g.Int32N(count)
}

func (g *generator) nearRevision() int64 {
	switch draw := g.IntN(100); {
	case draw < 2:
		return pick[int64](g, -1, -2, math.MinInt64, math.MaxInt64)
	case draw < 10:
		return g.compacted - 1 + g.Int64N(3)
	default:
		return max(1, g.revision+1-g.Int64N(25))
	}
}

func (g *generator) rangeRequest() *pb.RangeRequest {
	return &pb.RangeRequest{
		Key:               g.key(),
		RangeEnd:          g.rangeEnd(),
		Limit:             sometimes(g, 0.4, pick[int64](g, 1, 1, 2, 3, 5, 11, -1, math.MaxInt64)),
		Revision:          sometimes(g, 0.3, g.nearRevision()),
		SortOrder:         pb.RangeRequest_SortOrder(sometimes(g, 0.7, g.enum(3))),
		SortTarget:        pb.RangeRequest_SortTarget(sometimes(g, 0.7, g.enum(5))),
		Serializable:      g.chance(0.2),
		KeysOnly:          g.chance(0.2),
		CountOnly:         g.chance(0.1),
		MinModRevision:    sometimes(g, 0.08, g.nearRevision()),
		MaxModRevision:    sometimes(g, 0.08, g.nearRevision()),
		MinCreateRevision: sometimes(g, 0.08, g.nearRevision()),
		MaxCreateRevision: sometimes(g, 0.08, g.nearRevision()),
	}
}

func (g *generator) rangeStreamRequest() *pb.RangeRequest {
	request := g.rangeRequest()
	if g.chance(0.8) {
		request.SortOrder, request.SortTarget = pb.RangeRequest_NONE, pb.RangeRequest_KEY
	}
	// Without an order, etcd sorts each chunk by the target, and then repeats or skips keys.
	if request.SortOrder == pb.RangeRequest_NONE {
		request.SortTarget = pb.RangeRequest_KEY
	}
	return request
}

func (g *generator) putRequest() *pb.PutRequest {
	request := &pb.PutRequest{Key: g.key(), PrevKv: g.chance(0.5)}
	request.IgnoreValue, request.IgnoreLease = g.chance(0.04), g.chance(0.04)
	if !request.IgnoreValue || g.chance(0.1) {
		request.Value = g.value()
	}
	if !request.IgnoreLease || g.chance(0.1) {
		request.Lease = sometimes(g, 0.2, g.leaseID())
	}
	return request
}

// largePutRequest rarely has a value that fills a page of a range, or exceeds the request limit.
func (g *generator) largePutRequest() *pb.PutRequest {
	request := g.putRequest()
	// A node checks the size before it decodes a request, and etcd after its other checks.
	if g.chance(0.002) && len(request.Key) > 0 && !request.IgnoreValue && !request.IgnoreLease {
		request.Value = bytes.Repeat([]byte{'x'}, pick(g, 1100, 1100, 1600)<<10)
	}
	return request
}

func (g *generator) deleteRequest() *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: g.key(), RangeEnd: sometimes(g, 0.4, g.rangeEnd()), PrevKv: g.chance(0.5)}
}

func (g *generator) comparison() *pb.Compare {
	compare := &pb.Compare{
		Key:      g.key(),
		RangeEnd: sometimes(g, 0.5, g.rangeEnd()),
		Result:   pb.Compare_CompareResult(g.enum(4)),
		Target:   pb.Compare_CompareTarget(g.enum(5)),
	}
	operand := compare.Target
	if g.chance(0.05) {
		operand = pb.Compare_CompareTarget(g.IntN(6))
	}
	switch operand {
	case pb.Compare_VERSION:
		compare.TargetUnion = &pb.Compare_Version{Version: g.Int64N(5) - 1}
	case pb.Compare_CREATE:
		compare.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: sometimes(g, 0.7, g.nearRevision())}
	case pb.Compare_MOD:
		compare.TargetUnion = &pb.Compare_ModRevision{ModRevision: sometimes(g, 0.7, g.nearRevision())}
	case pb.Compare_VALUE:
		compare.TargetUnion = &pb.Compare_Value{Value: g.value()}
	case pb.Compare_LEASE:
		compare.TargetUnion = &pb.Compare_Lease{Lease: sometimes(g, 0.6, g.leaseID())}
	}
	return compare
}

func (g *generator) txnRequest() *pb.TxnRequest {
	// etcd overlooks a delete without an end when it looks for duplicate keys. It then panics if a
	// put keeps the value or the lease of a deleted key, so no transaction has both.
	request := g.nestedTxn(0, g.chance(0.5))
	if g.chance(0.01) {
		request.Compare = slices.Repeat([]*pb.Compare{g.comparison()}, 124+g.IntN(7))
	}
	return request
}

func (g *generator) nestedTxn(depth int, mayKeep bool) *pb.TxnRequest {
	operation := func() *pb.RequestOp { return g.operation(depth, mayKeep) }
	return &pb.TxnRequest{
		Compare: several(g.IntN(3), g.comparison),
		Success: several(g.IntN(5-depth), operation),
		Failure: several(g.IntN(3), operation),
	}
}

func (g *generator) operation(depth int, mayKeep bool) *pb.RequestOp {
	switch draw := g.IntN(1000); {
	case draw < 2:
		return &pb.RequestOp{}
	case draw < 150 && depth < 3:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: g.nestedTxn(depth+1, mayKeep)}}
	case draw < 500:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: g.rangeRequest()}}
	case draw < 870:
		put := g.putRequest()
		put.IgnoreValue, put.IgnoreLease = put.IgnoreValue && mayKeep, put.IgnoreLease && mayKeep
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
	default:
		remove := g.deleteRequest()
		if mayKeep && bytes.Equal(remove.RangeEnd, []byte{0}) {
			remove.RangeEnd = nil
		}
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: remove}}
	}
}

func (g *generator) compactionRequest() *pb.CompactionRequest {
	revision := max(1, g.revision+2-g.Int64N(40))
	if g.compacted > 0 && g.chance(0.15) {
		revision = pick(g, g.compacted, 0, -1, math.MaxInt64)
	}
	return &pb.CompactionRequest{Revision: revision, Physical: g.chance(0.5)}
}

func (g *generator) grantRequest() *pb.LeaseGrantRequest {
	return &pb.LeaseGrantRequest{ID: g.leaseID(), TTL: pick[int64](g, 36_000, 86_400, 9e9, 9e9+1)}
}

func (g *generator) watchRequest() *pb.WatchCreateRequest {
	filter := func() pb.WatchCreateRequest_FilterType { return pb.WatchCreateRequest_FilterType(g.enum(2)) }
	return &pb.WatchCreateRequest{
		Key:           sometimes(g, 0.95, g.key()),
		RangeEnd:      g.rangeEnd(),
		StartRevision: sometimes(g, 0.7, min(g.nearRevision()+g.Int64N(2), g.revision+2)),
		Filters:       several(pick(g, 0, 0, 0, 1, 1, 2), filter),
		PrevKv:        g.chance(0.6),
		WatchId:       sometimes(g, 0.3, pick[int64](g, 1, 2, 50, math.MaxInt64)),
		Fragment:      g.chance(0.3),
	}
}
