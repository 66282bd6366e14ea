package differential

import (
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

const (
	watchesMax = 6
	// The id in a response to a progress request, and in a rejection.
	noWatch = -1
	// etcd ignores a progress request while a watch is behind.
	progressEvery = 50 * time.Millisecond
)

// The watches of a pair. The first has the id 0, sees all keys, and is never canceled.
type watches struct {
	want, got *stream
	open      map[int64]*pb.WatchCreateRequest
}

type stream struct {
	pb.Watch_WatchClient
	responses chan *pb.WatchResponse
	// Set before responses is closed.
	err error
	// The events since the last comparison. How they are batched is the server's choice.
	events map[int64][]*mvccpb.Event
	// For each watch, the last revision that has been sent completely.
	complete map[int64]int64
}

func (p *pair) openWatches() {
	p.want, p.got = p.openStream(p.etcd), p.openStream(pick(p.random, p.nodes...))
	p.open = map[int64]*pb.WatchCreateRequest{}
	p.createWatch(&pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, PrevKv: true})
}

func (p *pair) changeWatches() {
	if len(p.open) < watchesMax {
		p.createWatch(p.random.watchRequest())
		return
	}
	// A cancellation drops the events that are under way.
	p.compareEvents()
	id := pick(p.random, slices.Sorted(maps.Keys(p.open))[1:]...)
	request := cancelRequest(id)
	p.send(request, p.want, p.got)
	p.compareResponses(request)
	// Neither responds for a watch that does not exist.
	p.send(request, p.want, p.got)
	delete(p.open, id)
	delete(p.want.complete, id)
	delete(p.got.complete, id)
	p.tally["Watch: canceled"]++
}

func (p *pair) createWatch(watch *pb.WatchCreateRequest) {
	request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: watch}}
	p.send(request, p.want, p.got)
	created := p.compareResponses(request)
	switch {
	case created.Canceled:
		p.tally["Watch: "+created.CancelReason]++
	case watch.StartRevision > 0 && watch.StartRevision < p.random.compacted:
		p.compareResponses(request)
		// Only etcd keeps a compacted watch, and sends no progress, until the client cancels it.
		p.send(cancelRequest(created.WatchId), p.want)
		p.nextResponse(p.want)
		p.tally["Watch: compacted"]++
	default:
		p.open[created.WatchId] = watch
		p.tally["Watch: created"]++
	}
}

func (p *pair) compareResponses(request *pb.WatchRequest) *pb.WatchResponse {
	want := p.nextResponse(p.want)
	p.requireEqual(request, want, p.nextResponse(p.got))
	return want
}

// compareEvents relies on the promise of a progress response: all events up to its revision have
// been sent.
func (p *pair) compareEvents() {
	// A new revision tells this progress from an earlier one. No watch may start after it.
	last := p.random.revision + 1
	for _, watch := range p.open {
		last = max(last, watch.StartRevision)
	}
	for p.random.revision < last {
		p.compare(putCall(&pb.PutRequest{Key: []byte(pick(p.random, keys...))}))
	}
	p.requireEqual(nil, p.awaitProgress(p.want), p.awaitProgress(p.got))
	for id, watch := range p.open {
		want, got := p.want.events[id], p.got.events[id]
		for at := range max(len(want), len(got)) {
			if at >= min(len(want), len(got)) {
				p.fail(watch, want[at:], got[at:])
			}
			if !proto.Equal(want[at], got[at]) {
				p.fail(watch, want[at], got[at])
			}
		}
		p.tally["events"] += len(want)
	}
	clear(p.want.events)
	clear(p.got.events)
}

func (p *pair) awaitProgress(s *stream) *pb.WatchResponse {
	request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
	for range responseWithin / progressEvery {
		p.send(request, s)
		again := time.After(progressEvery)
		for r := p.receive(s, again); r != nil; r = p.receive(s, again) {
			if !isProgress(r) {
				p.t.Fatalf("call %d: unexpected response %v", p.number, r)
			}
			if r.Header.Revision >= p.random.revision {
				return r
			}
		}
	}
	p.t.Fatalf("call %d: no progress (from etcd: %t)", p.number, s == p.want)
	return nil
}

// nextResponse returns the next creation or cancellation.
func (p *pair) nextResponse(s *stream) *pb.WatchResponse {
	timeout := time.After(responseWithin)
	for r := p.receive(s, timeout); r != nil; r = p.receive(s, timeout) {
		if !isProgress(r) {
			return r
		}
	}
	p.t.Fatalf("call %d: no response to a watch request (from etcd: %t)", p.number, s == p.want)
	return nil
}

// receive collects events, and returns the next response without any, or nil after the timeout.
func (p *pair) receive(s *stream, timeout <-chan time.Time) *pb.WatchResponse {
	for {
		select {
		case <-timeout:
			return nil
		case r, isOpen := <-s.responses:
			if !isOpen {
				p.t.Fatalf("call %d: the watch stream has ended: %v", p.number, s.err)
			}
			if len(r.Events) == 0 {
				return r
			}
			p.collect(s, r)
		}
	}
}

func (p *pair) collect(s *stream, r *pb.WatchResponse) {
	watch, id := p.open[r.WatchId], r.WatchId
	first, last := r.Events[0].Kv.ModRevision, r.Events[len(r.Events)-1].Kv.ModRevision
	isValid := watch != nil && first > s.complete[id] && last <= r.Header.Revision
	if !isValid || r.Created || r.Canceled || (r.Fragment && !watch.Fragment) {
		p.t.Fatalf("call %d: watch %v after revision %d: %.3000v", p.number, watch, s.complete[id], r)
	}
	if !r.Fragment {
		s.complete[id] = last
	}
	s.events[id] = append(s.events[id], r.Events...)
}

func (p *pair) send(request *pb.WatchRequest, streams ...*stream) {
	for _, s := range streams {
		if err := s.Send(request); err != nil {
			p.t.Fatal(err)
		}
	}
}

func (p *pair) openStream(connection *grpc.ClientConn) *stream {
	ctx := p.t.Context()
	client, err := pb.NewWatchClient(connection).Watch(ctx)
	if err != nil {
		p.t.Fatal(err)
	}
	s := &stream{
		Watch_WatchClient: client,
		responses:         make(chan *pb.WatchResponse, 100_000),
		events:            map[int64][]*mvccpb.Event{},
		complete:          map[int64]int64{},
	}
	go func() {
		defer close(s.responses)
		for {
			var r *pb.WatchResponse
			if r, s.err = s.Recv(); s.err != nil {
				return
			}
			s.responses <- r
		}
	}()
	return s
}

func cancelRequest(id int64) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: id}}}
}

func isProgress(r *pb.WatchResponse) bool { return r.WatchId == noWatch && !r.Created }
