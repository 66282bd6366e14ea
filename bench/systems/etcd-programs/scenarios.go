package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The same scenarios and constants as in bench/modes/scenarios/main.ts, which explains them.
const (
	writeInterval = 100 * time.Millisecond
	patience      = 5 * time.Minute
	batchKeys     = 100
	fillClients   = 8
	loadClients   = 64
	loadKeys      = 1000
	loadLead      = 2 * time.Second
	pollInterval  = 100 * time.Millisecond
)

// scenarioPlan mirrors ScenarioPlan in bench/modes/scenarios/scenario-plan.ts.
type scenarioPlan struct {
	Name      string   `json:"name"`
	Endpoints []string `json:"endpoints"`
	Size      int      `json:"size"`
	Seconds   float64  `json:"seconds"`
}

type figures map[string]float64

type scenario struct {
	scenarioPlan
	stores  []store
	value   string
	measure time.Duration
	// Guards latencies.
	mutex     sync.Mutex
	latencies latencies
}

var background = context.Background()

func runScenario(plan scenarioPlan) error {
	stores, err := openStores(loadPlan{Endpoints: plan.Endpoints}, connections)
	if err != nil {
		return err
	}
	s := &scenario{scenarioPlan: plan, stores: stores, latencies: latencies{}}
	s.value, s.measure = string(randomBytes(loadPlan{})[:128]), milliseconds(plan.Seconds*1000)
	generators := map[string]func() figures{"txn": s.txn, "watch": s.watch, "expiry": s.expiry, "idle-watch": s.idleWatch}
	result := generators[plan.Name]()
	result["p50 ms"], result["p99 ms"] = s.latencies.percentile(0.5), s.latencies.percentile(0.99)
	return json.NewEncoder(os.Stdout).Encode(result)
}

func (s *scenario) txn() figures {
	from := time.Now().Add(s.measure / 2)
	inParallel(s.Size, func(client int) {
		a, b := keyOf(client), keyOf(s.Size+client)
		var revision int64
		for start := time.Now(); start.Sub(from) < s.measure; start = time.Now() {
			response, err := s.client(client).Txn(background).
				If(clientv3.Compare(clientv3.ModRevision(a), "=", revision), clientv3.Compare(clientv3.ModRevision(b), "=", revision)).
				Then(clientv3.OpPut(a, s.value), clientv3.OpPut(b, s.value)).Commit()
			exitOn(err)
			if !response.Succeeded {
				exitOn(errors.New("a transaction without a competitor was rejected"))
			}
			revision = response.Header.Revision
			if start.After(from) {
				s.record(start)
			}
		}
	})
	return figures{"txn/s": float64(s.latencies.count()) / s.Seconds}
}

func (s *scenario) watch() figures {
	var missing atomic.Int64
	var from time.Time
	s.openWatches(func(int) string { return keyOf(0) }, func(value string) {
		offset, err := strconv.ParseInt(value, 10, 64)
		exitOn(err)
		if offset >= 0 {
			s.record(from.Add(time.Duration(offset)))
		}
		missing.Add(-1)
	})
	from = time.Now().Add(s.measure / 2)
	for start := time.Now(); start.Sub(from) < s.measure; start = time.Now() {
		missing.Add(int64(s.Size))
		exitOn(s.stores[0].put(background, keyOf(0), strconv.FormatInt(int64(start.Sub(from)), 10)))
		time.Sleep(time.Until(start.Add(writeInterval)))
	}
	until("all events", func() bool { return missing.Load() == 0 })
	return figures{"events/s": float64(s.latencies.count()) / s.Seconds}
}

func (s *scenario) expiry() figures {
	due := time.Now().Add(s.measure)
	s.writeExpiring(due)
	if time.Until(due) < loadLead {
		exitOn(errors.New("writing the keys took too long: increase --seconds"))
	}
	time.Sleep(time.Until(due) - loadLead)
	var isOver atomic.Bool
	var gone time.Duration
	go func() {
		time.Sleep(loadLead)
		until("all keys expire", func() bool {
			response, err := s.client(0).Get(background, keyOf(0),
				clientv3.WithRange(keyOf(s.Size)), clientv3.WithLimit(1), clientv3.WithKeysOnly())
			return err == nil && len(response.Kvs) == 0
		})
		gone = time.Since(due)
		isOver.Store(true)
	}()
	inParallel(loadClients, func(client int) {
		for !isOver.Load() {
			start, key := time.Now(), fmt.Sprintf("load-%d", rand.IntN(loadKeys))
			operation := clientv3.OpGet(key)
			if rand.IntN(2) == 0 {
				operation = clientv3.OpPut(key, s.value)
			}
			_, err := s.client(client).Do(background, operation)
			exitOn(err)
			if time.Now().After(due) {
				s.record(start)
			}
		}
	})
	return figures{"all gone ms": gone.Seconds() * 1000, "longest ms": s.latencies.percentile(1)}
}

// etcd has no TTL on a key, so the keys of each batch share a lease.
func (s *scenario) writeExpiring(due time.Time) {
	inParallel(fillClients, func(client int) {
		for first := client * batchKeys; first < s.Size; first += fillClients * batchKeys {
			lease, err := s.client(client).Grant(background, max(1, int64(math.Ceil(time.Until(due).Seconds()))))
			exitOn(err)
			puts := make([]clientv3.Op, min(batchKeys, s.Size-first))
			for i := range puts {
				puts[i] = clientv3.OpPut(keyOf(first+i), s.value, clientv3.WithLease(lease.ID))
			}
			_, err = s.client(client).Txn(background).Then(puts...).Commit()
			exitOn(err)
		}
	})
}

func (s *scenario) idleWatch() figures {
	s.openWatches(keyOf, func(string) {})
	fmt.Println("measuring")
	select {}
}

func (s *scenario) openWatches(keyAt func(int) string, onValue func(string)) {
	inParallel(s.Size, func(index int) {
		responses := s.client(index).Watch(background, keyAt(index), clientv3.WithCreatedNotify())
		created := <-responses
		exitOn(created.Err())
		go func() {
			for response := range responses {
				exitOn(response.Err())
				for _, event := range response.Events {
					onValue(string(event.Kv.Value))
				}
			}
			exitOn(errors.New("a watch has ended"))
		}()
	})
}

func (s *scenario) client(index int) *clientv3.Client {
	return s.stores[index%len(s.stores)].(etcdStore).client
}

func (s *scenario) record(start time.Time) {
	took := time.Since(start)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.latencies.add(took)
}

func inParallel(count int, work func(int)) {
	var workers sync.WaitGroup
	for index := range count {
		workers.Go(func() { work(index) })
	}
	workers.Wait()
}

func until(what string, isDone func() bool) {
	for start := time.Now(); !isDone(); time.Sleep(pollInterval) {
		if time.Since(start) > patience {
			exitOn(fmt.Errorf("not within %s: %s", patience, what))
		}
	}
}
