package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// The size of a value, with which 500,000 keys take 1 GiB.
const entryBytes = 2140

const repeatFor = time.Second

// operationPlan names one entry of operations.
type operationPlan struct {
	Name string   `json:"name"`
	URLs []string `json:"endpoints"`
	// The servers, whose CPU time is measured.
	Pids []int `json:"pids"`
	// The number of keys that the operation "fill" writes.
	Keys int `json:"keys"`
}

// operationResult is the cost of one call.
type operationResult struct {
	Ms    float64 `json:"ms"`
	CPUMs float64 `json:"cpuMs"`
}

type session struct {
	operationPlan
	*clientv3.Client
	ctx    context.Context
	result operationResult
}

// An operation prepares its data, and calls once or repeat.
var operations = map[string]func(*session){
	"fill": func(s *session) { s.once(func() { s.putAll(keyPrefix, s.Keys, entryBytes) }) },
	"count": func(s *session) {
		s.repeatGet(clientv3.WithPrefix(), clientv3.WithCountOnly())
	},
	"keys-only": func(s *session) { s.repeatGet(firstKeys(10_000), clientv3.WithKeysOnly()) },
	"range":     func(s *session) { s.repeatGet(firstKeys(10_000)) },
	"descending": func(s *session) {
		s.repeatGet(firstKeys(10_000), clientv3.WithLimit(500), clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend))
	},
	"sorted": func(s *session) { s.repeatGet(append(clientv3.WithLastRev(), firstKeys(10_000))...) },
	"sorted-by-value": func(s *session) {
		s.repeatGet(firstKeys(1000), clientv3.WithLimit(10), clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend))
	},
	"historical": func(s *session) {
		revision := must(s.Put(s.ctx, "mark", "")).Header.Revision
		s.putAll(keyPrefix, 1000, entryBytes)
		s.repeatGet(clientv3.WithPrefix(), clientv3.WithLimit(500), clientv3.WithRev(revision))
	},
	"txn-gets": func(s *session) {
		gets := make([]clientv3.Op, 128)
		for i := range gets {
			gets[i] = clientv3.OpGet(keyOf(i * 7))
		}
		s.repeat(1, func(int) { must(s.Txn(s.ctx).Then(gets...).Commit()) })
	},
	"txn-puts": func(s *session) { s.repeat(1, func(int) { s.putAll("txn-", 128, entryBytes) }) },
	"large-put": func(s *session) {
		value := randomText(1 << 20)
		s.repeat(1, func(int) { must(s.Put(s.ctx, "large", value)) })
	},
	"large-get": func(s *session) {
		must(s.Put(s.ctx, "large", randomText(1<<20)))
		s.repeat(1, func(int) { must(s.Get(s.ctx, "large")) })
	},
	"put-previous": func(s *session) {
		value := randomText(entryBytes)
		s.repeat(64, func(i int) { must(s.Put(s.ctx, keyOf(i), value, clientv3.WithPrevKV())) })
	},
	"range-delete": func(s *session) {
		s.putAll("delete-", 50_000, 100)
		s.once(func() { must(s.Delete(s.ctx, "delete-", clientv3.WithPrefix())) })
	},
	"compact": func(s *session) {
		revision := must(s.Put(s.ctx, "mark", "")).Header.Revision
		size := func() int64 { return must(s.Status(s.ctx, s.Endpoints()[0])).DbSizeInUse }
		s.once(func() { must(s.Compact(s.ctx, revision, clientv3.WithCompactPhysical())) })
		// The deletion of the history must not slow down the next operation.
		for before := int64(0); before != size(); time.Sleep(3 * time.Second) {
			before = size()
		}
	},
	"lease-grant": func(s *session) {
		s.repeat(64, func(int) { must(s.Revoke(s.ctx, must(s.Grant(s.ctx, 600)).ID)) })
	},
	"keep-alive": func(s *session) {
		leases := make([]clientv3.LeaseID, 64)
		inParallel(len(leases), func(i int) { leases[i] = must(s.Grant(s.ctx, 3600)).ID })
		s.repeat(len(leases), func(i int) { must(s.KeepAliveOnce(s.ctx, leases[i])) })
	},
	"lease-expiry": expireLeases,
	"lock": func(s *session) {
		locks := make([]*concurrency.Mutex, 8)
		for i := range locks {
			locks[i] = concurrency.NewMutex(must(concurrency.NewSession(s.Client, concurrency.WithTTL(3600))), "lock")
		}
		s.repeat(len(locks), func(i int) { exitOn(errors.Join(locks[i].Lock(s.ctx), locks[i].Unlock(s.ctx))) })
	},
	"watch-resume": resumeWatches,
	"watch-delete": watchAfterDelete,
	"json-put": func(s *session) {
		s.repeatJSON(64, "put", map[string]any{"key": []byte("json"), "value": []byte(randomText(256))})
	},
	"json-get": func(s *session) { s.repeatJSON(64, "range", map[string]any{"key": []byte(keyOf(1))}) },
	"json-page": func(s *session) {
		s.repeatJSON(1, "range", map[string]any{"key": []byte(keyOf(0)), "range_end": []byte(keyOf(500))})
	},
	"json-keys": func(s *session) {
		s.repeatJSON(1, "range", map[string]any{"key": []byte(keyOf(0)), "range_end": []byte(keyOf(10_000)), "keys_only": true})
	},
	"snapshot": func(s *session) {
		s.once(func() { must(io.Copy(io.Discard, must(s.SnapshotWithVersion(s.ctx)).Snapshot)) })
	},
	"login": func(s *session) {
		must(s.UserAdd(s.ctx, "root", "secret"))
		must(s.UserGrantRole(s.ctx, "root", "root"))
		must(s.AuthEnable(s.ctx))
		s.repeat(4, func(int) { must(s.Authenticate(s.ctx, "root", "secret")) })
		root := must(clientv3.New(clientv3.Config{Endpoints: s.Endpoints(), Username: "root", Password: "secret"}))
		must(root.AuthDisable(s.ctx))
		must(s.UserDelete(s.ctx, "root"))
	},
}

func runOperation(plan operationPlan) error {
	operation, isKnown := operations[plan.Name]
	if !isKnown {
		return fmt.Errorf("there is no operation %q", plan.Name)
	}
	s := &session{operationPlan: plan, Client: must(connect(plan.URLs...)), ctx: context.Background()}
	operation(s)
	return json.NewEncoder(os.Stdout).Encode(s.result)
}

func (s *session) once(call func()) {
	start, before := time.Now(), s.cpuMs()
	call()
	s.result = operationResult{Ms: time.Since(start).Seconds() * 1000, CPUMs: s.cpuMs() - before}
}

// repeat measures the second of two periods in which each client calls again and again.
func (s *session) repeat(clients int, call func(client int)) {
	for range 2 {
		var calls atomic.Int64
		end := time.Now().Add(repeatFor)
		s.once(func() {
			inParallel(clients, func(i int) {
				for ; time.Now().Before(end); calls.Add(1) {
					call(i)
				}
			})
		})
		s.result.Ms /= float64(calls.Load())
		s.result.CPUMs /= float64(calls.Load())
	}
}

func (s *session) repeatGet(options ...clientv3.OpOption) {
	s.repeat(1, func(int) { must(s.Get(s.ctx, keyPrefix, options...)) })
}

func (s *session) repeatJSON(clients int, method string, request map[string]any) {
	body := must(json.Marshal(request))
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}}
	s.repeat(clients, func(i int) {
		url := s.Endpoints()[i%len(s.Endpoints())] + "/v3/kv/" + method
		response := must(client.Post(url, "application/json", bytes.NewReader(body)))
		defer response.Body.Close()
		if must(io.Copy(io.Discard, response.Body)); response.StatusCode != http.StatusOK {
			exitOn(errors.New(response.Status))
		}
	})
}

// putAll writes numbered keys in transactions of etcd's largest size.
func (s *session) putAll(prefix string, count, valueBytes int) {
	var next atomic.Int64
	inParallel(4, func(int) {
		for first := int(next.Add(128)) - 128; first < count; first = int(next.Add(128)) - 128 {
			var puts []clientv3.Op
			for i := first; i < min(first+128, count); i++ {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%08d", prefix, i), randomText(valueBytes)))
			}
			must(s.Txn(s.ctx).Then(puts...).Commit())
		}
	})
}

func (s *session) cpuMs() (sum float64) {
	for _, pid := range s.Pids {
		stat := string(must(os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))))
		for _, ticks := range strings.Fields(stat[strings.LastIndex(stat, ")")+1:])[11:13] {
			sum += 10 * must(strconv.ParseFloat(ticks, 64))
		}
	}
	return sum
}

// expireLeases measures from the end of a fifth as many leases as there are keys, each with one key.
func expireLeases(s *session) {
	count := s.Keys / 5
	end := time.Now().Add(5*time.Second + time.Duration(count)*800*time.Microsecond)
	var next atomic.Int64
	inParallel(256, func(int) {
		for i := next.Add(1); i <= int64(count); i = next.Add(1) {
			lease := must(s.Grant(s.ctx, int64(time.Until(end).Seconds())+1))
			must(s.Put(s.ctx, fmt.Sprint("leased-", i), "v", clientv3.WithLease(lease.ID)))
		}
	})
	if time.Now().After(end) {
		exitOn(errors.New("the first leases ended before the last one was granted"))
	}
	time.Sleep(time.Until(end))
	s.once(func() {
		for must(s.Get(s.ctx, "leased-", clientv3.WithPrefix(), clientv3.WithCountOnly())).Count > 0 {
			time.Sleep(100 * time.Millisecond)
		}
	})
}

func firstKeys(count int) clientv3.OpOption { return clientv3.WithRange(keyOf(count)) }

func randomText(length int) string {
	text := make([]byte, length)
	rand.Read(text)
	return string(text)
}

func must[Value any](value Value, err error) Value {
	exitOn(err)
	return value
}
