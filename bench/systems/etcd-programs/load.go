package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const operationTimeout = 10 * time.Second

// The backoff of a client after a failed operation.
const failurePause = 10 * time.Millisecond

// The same number as in bench/load/closed-loop.ts, which explains it.
const warmupClients = 64

// loadPlan mirrors LoadPlan in bench/load/load-plan.ts, which documents the fields.
type loadPlan struct {
	// Empty for etcd; "http" or "grpc" for MatrixKV; "etcd" for both, to compare a keyspace.
	API string `json:"api"`
	// The directory of the client's certificate, or empty for plain text.
	TLS string `json:"tls"`
	// "leader" or "all". By default, requests go to etcd's leader and to all MatrixKV nodes.
	Ask        string   `json:"ask"`
	Endpoints  []string `json:"endpoints"`
	Operation  string   `json:"operation"`
	GetShare   float64  `json:"getShare"`
	IsZipfian  bool     `json:"isZipfian"`
	Size       int      `json:"size"`
	Keys       int      `json:"keys"`
	ValueBytes int      `json:"valueBytes"`
	Clients    int      `json:"clients"`
	WarmupMs   float64  `json:"warmupMs"`
	MeasureMs  float64  `json:"measureMs"`
}

// loadResult mirrors LoadResult in bench/load/load-plan.ts.
type loadResult struct {
	Seconds       float64   `json:"seconds"`
	CPUSeconds    float64   `json:"cpuSeconds"`
	Latencies     latencies `json:"latencies"`
	Failures      int       `json:"failures"`
	FailureSample string    `json:"failureSample"`
}

type load struct {
	plan loadPlan
	// One for each client.
	stores []store
	keys   keyChoice
	values []byte
	// True once the warm-up has ended.
	hasBegun atomic.Bool
	// True during the measurement window.
	isCounting atomic.Bool
}

func runLoad(plan loadPlan) error {
	stores, err := openStores(plan, max(plan.Clients, warmupClients))
	if err != nil {
		return err
	}
	keys := newKeyChoice(plan.Keys, plan.IsZipfian)
	l := &load{plan: plan, stores: stores, keys: keys, values: randomBytes(plan)}
	if plan.Operation == "fill" {
		return l.fill()
	}
	return json.NewEncoder(os.Stdout).Encode(l.measure())
}

// randomBytes returns the pool from which values are sliced, so that they are incompressible.
func randomBytes(plan loadPlan) []byte {
	bytes := make([]byte, plan.ValueBytes+1<<20)
	for i := range bytes {
		bytes[i] = byte(rand.Uint32())
	}
	return bytes
}

func (l *load) value(random *rand.Rand) string {
	from := random.IntN(len(l.values) - l.plan.ValueBytes + 1)
	return string(l.values[from : from+l.plan.ValueBytes])
}

// fill writes every key once.
func (l *load) fill() error {
	var next atomic.Int64
	var workers sync.WaitGroup
	failures := make(chan error, l.plan.Clients)
	for number := range l.plan.Clients {
		workers.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(number)))
			for key := next.Add(1) - 1; key < int64(l.plan.Keys); key = next.Add(1) - 1 {
				if err := l.stores[number].put(context.Background(), keyOf(int(key)), l.value(random)); err != nil {
					failures <- err
					return
				}
			}
		})
	}
	workers.Wait()
	close(failures)
	return <-failures
}

// measure runs each client in a closed loop, and counts the operations that complete within the
// measurement window.
func (l *load) measure() loadResult {
	ctx, cancel := context.WithCancel(context.Background())
	results := make([]loadResult, len(l.stores))
	var workers, warmers sync.WaitGroup
	for number := range results {
		group := &workers
		if number >= l.plan.Clients {
			group = &warmers
		}
		group.Go(func() { results[number] = l.work(ctx, number) })
	}
	time.Sleep(milliseconds(l.plan.WarmupMs))
	l.hasBegun.Store(true)
	// The last pages that the extra clients list would take much of the measurement.
	warmers.Wait()
	fmt.Println("measuring")
	cpuBefore, begin := cpuSeconds(), time.Now()
	l.isCounting.Store(true)
	time.Sleep(milliseconds(l.plan.MeasureMs))
	l.isCounting.Store(false)
	total := loadResult{
		Seconds:    time.Since(begin).Seconds(),
		CPUSeconds: cpuSeconds() - cpuBefore,
		Latencies:  latencies{},
	}
	cancel()
	workers.Wait()
	for _, result := range results {
		total.Latencies.addAll(result.Latencies)
		total.Failures += result.Failures
		if result.FailureSample != "" {
			total.FailureSample = result.FailureSample
		}
	}
	return total
}

func (l *load) work(ctx context.Context, number int) loadResult {
	result := loadResult{Latencies: latencies{}}
	random := rand.New(rand.NewPCG(2, uint64(number)))
	isMeasured := number < l.plan.Clients
	server := &apiServer{key: keyOf(number % l.plan.Keys)}
	if etcd, isEtcd := l.stores[number].(etcdStore); isEtcd {
		server.client = etcd.client
	}
	for ctx.Err() == nil && (isMeasured || !l.hasBegun.Load()) {
		begin := time.Now()
		err := l.operate(ctx, l.stores[number], server, random)
		isCounted := isMeasured && l.isCounting.Load()
		if err == nil && isCounted {
			result.Latencies.add(time.Since(begin))
		}
		if err != nil {
			if isCounted {
				result.Failures++
				result.FailureSample = err.Error()
			}
			time.Sleep(failurePause)
		}
	}
	return result
}

func (l *load) operate(ctx context.Context, store store, server *apiServer, random *rand.Rand) error {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	key := l.keys.draw(random)
	switch l.plan.Operation {
	case "update":
		return server.update(ctx, l.value(random))
	case "list":
		return server.listPage(ctx, l.plan.Size)
	case "scan":
		return store.scan(ctx, keyOf(min(key, l.plan.Keys-l.plan.Size)), l.plan.Size)
	case "batch":
		first := min(key, l.plan.Keys-l.plan.Size)
		writes := make([]write, l.plan.Size)
		for i := range writes {
			writes[i] = write{keyOf(first + i), l.value(random)}
		}
		return store.batch(ctx, writes)
	default:
		if random.Float64() >= l.plan.GetShare {
			return store.put(ctx, keyOf(key), l.value(random))
		}
		return store.get(ctx, keyOf(key))
	}
}

func milliseconds(count float64) time.Duration {
	return time.Duration(count * float64(time.Millisecond))
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}
