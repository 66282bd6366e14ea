package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	watchesPerTenant = 50
	// It is below the first of the watched prefixes, and about as large as a Lease of Kubernetes.
	updatedKey   = "/registry/0/leader"
	updatedBytes = 512
)

// tenant and tenantsPlan mirror the types in bench/modes/tenants/generators.ts.
type tenant struct {
	Endpoints []string `json:"endpoints"`
	Keyspace  string   `json:"keyspace"`
}

type tenantsPlan struct {
	Tenants          []tenant `json:"tenants"`
	UpdatesPerSecond float64  `json:"updatesPerSecond"`
	LeaseSeconds     int64    `json:"leaseSeconds"`
	Seconds          float64  `json:"seconds"`
}

// controlPlanes is the load of all tenants, and its results.
type controlPlanes struct {
	tenantsPlan
	isMeasuring   atomic.Bool
	missingEvents atomic.Int64
	lostLeases    atomic.Int64
	// Guards the fields below.
	mutex          sync.Mutex
	reads, updates latencies
	failures       int
}

func runTenants(plan tenantsPlan) error {
	c := &controlPlanes{tenantsPlan: plan, reads: latencies{}, updates: latencies{}}
	interval := milliseconds(1000 / plan.UpdatesPerSecond)
	running, stop := context.WithCancel(background)
	var calls sync.WaitGroup
	inParallel(len(plan.Tenants), func(index int) {
		client := c.open(plan.Tenants[index])
		calls.Go(func() {
			// Tenants that call at the same moment would share their fsyncs.
			time.Sleep(interval * time.Duration(index) / time.Duration(len(plan.Tenants)))
			// An update does not wait for the previous one, or a stall would count only once.
			for ticks := time.Tick(interval); running.Err() == nil; <-ticks {
				calls.Go(func() { c.update(client) })
			}
		})
	})
	awaitStart()
	c.isMeasuring.Store(true)
	time.Sleep(milliseconds(plan.Seconds * 1000))
	stop()
	calls.Wait()
	until("all events", func() bool { return c.missingEvents.Load() <= 0 })
	return json.NewEncoder(os.Stdout).Encode(figures{
		"readP50Ms":   c.reads.percentile(0.5),
		"readP99Ms":   c.reads.percentile(0.99),
		"updateP50Ms": c.updates.percentile(0.5),
		"updateP99Ms": c.updates.percentile(0.99),
		"longestMs":   max(c.reads.percentile(1), c.updates.percentile(1)),
		"failures":    float64(c.failures),
		"lostLeases":  float64(c.lostLeases.Load()),
	})
}

// open returns once the tenant has its watches and leases.
func (c *controlPlanes) open(t tenant) *clientv3.Client {
	client := t.connect(t.Endpoints...)
	for index := range watchesPerTenant {
		responses := client.Watch(background, fmt.Sprintf("/registry/%d/", index),
			clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
		created := <-responses
		exitOn(created.Err())
		go func() {
			for response := range responses {
				exitOn(response.Err())
				c.missingEvents.Add(-int64(len(response.Events)))
			}
			exitOn(errors.New("a watch has ended"))
		}()
	}
	if c.LeaseSeconds > 0 {
		// The renewals of a client all go to one server.
		for _, endpoint := range t.Endpoints {
			c.holdLease(t.connect(endpoint))
		}
	}
	return client
}

func (c *controlPlanes) holdLease(client *clientv3.Client) {
	lease, err := client.Grant(background, c.LeaseSeconds)
	exitOn(err)
	renewals, err := client.KeepAlive(background, lease.ID)
	exitOn(err)
	go func() {
		// The channel closes when the lease has expired, or no renewal has arrived within its TTL.
		for range renewals {
		}
		c.lostLeases.Add(1)
	}()
}

// update reads the key and writes it if it is unchanged, as a kube-apiserver does.
func (c *controlPlanes) update(client *clientv3.Client) {
	ctx, cancel := context.WithTimeout(background, operationTimeout)
	defer cancel()
	start, revision := time.Now(), int64(0)
	read, err := client.Get(ctx, updatedKey)
	c.record(c.reads, start, err)
	if err == nil && len(read.Kvs) > 0 {
		revision = read.Kvs[0].ModRevision
	}
	start = time.Now()
	update, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(updatedKey), "=", revision)).
		Then(clientv3.OpPut(updatedKey, strings.Repeat("v", updatedBytes))).
		Else(clientv3.OpGet(updatedKey)).Commit()
	c.record(c.updates, start, err)
	if err == nil && update.Succeeded {
		c.missingEvents.Add(1)
	}
}

// record includes the latency of a failed call, so that a timeout cannot improve a percentile.
func (c *controlPlanes) record(into latencies, start time.Time, err error) {
	if !c.isMeasuring.Load() {
		return
	}
	took := time.Since(start)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	into.add(took)
	if err != nil {
		c.failures++
	}
}

// awaitStart reports that the generator is ready, and waits for the signal to measure.
func awaitStart() {
	start := make(chan os.Signal, 1)
	signal.Notify(start, syscall.SIGUSR1)
	fmt.Println("ready")
	<-start
}

func (t tenant) connect(endpoints ...string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   endpoints,
		DialOptions: []grpc.DialOption{grpc.WithPerRPCCredentials(t)},
		Logger:      zap.NewNop(),
	})
	exitOn(err)
	return client
}

// GetRequestMetadata selects the keyspace. etcd ignores the header.
func (t tenant) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"matrixkv-keyspace": t.Keyspace}, nil
}

func (tenant) RequireTransportSecurity() bool { return false }
