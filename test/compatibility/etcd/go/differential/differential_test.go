// Package differential sends the same random calls to a real etcd and to a keyspace. Responses,
// errors and events must be equal, except for the ids and the term in headers.
package differential

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
)

var (
	calls = flag.Int("calls", 100_000, "the number of random calls")
	seed  = flag.Uint64("seed", 1, "the seed of the first pair")
)

// Each pair is an etcd and a keyspace, and receives one call at a time.
const pairs = 10

func TestKeyspaceRespondsLikeEtcd(t *testing.T) {
	runPairs(t, func(p *pair) {
		p.openWatches()
		for p.number = range *calls / pairs {
			p.step()
		}
		p.compareEvents()
	})
}

func runPairs(t *testing.T, run func(*pair)) {
	var mutex sync.Mutex
	total := map[string]int{}
	var running sync.WaitGroup
	for own := *seed; own < *seed+pairs; own++ {
		running.Go(func() {
			t.Run(fmt.Sprint("seed=", own), func(t *testing.T) {
				p := newPair(t, &generator{Rand: rand.New(rand.NewPCG(own, 0)), revision: 1})
				run(p)
				mutex.Lock()
				defer mutex.Unlock()
				for name, count := range p.tally {
					total[name] += count
				}
			})
		})
	}
	running.Wait()
	for _, name := range slices.Sorted(maps.Keys(total)) {
		t.Logf("%7d %s", total[name], name)
	}
}

func (p *pair) step() {
	g := p.random
	switch draw := g.IntN(100); {
	case draw < 20:
		p.compare(rangeCall(g.rangeRequest()))
	case draw < 25:
		p.compare(rangeStreamCall(g.rangeStreamRequest()))
	case draw < 48:
		p.compare(putCall(g.largePutRequest()))
	case draw < 52:
		p.compare(deleteCall(g.deleteRequest()))
	case draw < 84:
		p.compare(txnCall(g.txnRequest()))
	case draw < 85:
		p.compact()
	case draw < 89:
		p.compare(grantCall(g.grantRequest()))
	case draw < 91:
		p.compare(revokeCall(g.leaseID()))
	case draw < 93:
		p.compare(timeToLiveCall(g.leaseID(), g.chance(0.8)))
	case draw < 94:
		p.compare(keepAliveCall(g.leaseID()))
	case draw < 95:
		p.compare(leasesCall())
	case draw < 96:
		p.compare(shortGrantCall(g.Int64N(5) - 1))
	default:
		p.changeWatches()
	}
}
