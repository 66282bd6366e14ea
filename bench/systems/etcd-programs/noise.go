package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	noisePrefix      = "noise/"
	noiseConnections = 100
	noiseWarmupShare = 1.0 / 3
)

var noiseValue = strings.Repeat("v", 256)

// noisePlan mirrors NoisePlan in bench/modes/tenants/generators.ts.
type noisePlan struct {
	Tenant  tenant  `json:"tenant"`
	Load    string  `json:"load"`
	Clients int     `json:"clients"`
	Keys    int     `json:"keys"`
	Seconds float64 `json:"seconds"`
}

// runNoise saturates one keyspace: each client repeats the same request without a pause.
func runNoise(plan noisePlan) error {
	clients := make([]*clientv3.Client, min(plan.Clients, noiseConnections))
	for index := range clients {
		clients[index] = plan.Tenant.connect(plan.Tenant.Endpoints...)
	}
	if err := plan.fill(clients[0]); err != nil {
		return err
	}
	var served atomic.Int64
	var mutex sync.Mutex
	failures := map[string]int{}
	go inParallel(plan.Clients, func(index int) {
		for client := clients[index%len(clients)]; ; {
			_, err := client.Do(background, plan.request())
			if err == nil {
				served.Add(1)
				if plan.Load == "prefix delete" {
					err = plan.fill(client)
				}
			}
			if err != nil {
				mutex.Lock()
				failures[err.Error()]++
				mutex.Unlock()
				time.Sleep(failurePause)
			}
		}
	})
	time.Sleep(milliseconds(plan.Seconds * 1000 * noiseWarmupShare))
	awaitStart()
	served.Store(0)
	mutex.Lock()
	clear(failures)
	mutex.Unlock()
	time.Sleep(milliseconds(plan.Seconds * 1000))
	mutex.Lock()
	defer mutex.Unlock()
	failed := 0
	for _, count := range failures {
		failed += count
	}
	return json.NewEncoder(os.Stdout).Encode(map[string]any{
		"servedPerSecond": float64(served.Load()) / plan.Seconds,
		"failedPerSecond": float64(failed) / plan.Seconds,
		"errors":          failures,
	})
}

func (p noisePlan) request() clientv3.Op {
	key := noisePrefix + keyOf(rand.IntN(p.Keys))
	put := clientv3.OpPut(key, noiseValue)
	switch p.Load {
	case "put":
		return put
	case "range":
		return clientv3.OpGet(key)
	case "sorted range":
		return clientv3.OpGet(noisePrefix, clientv3.WithLastRev()...)
	case "value compare":
		// It holds for every key, so all are read. The put makes it a command of every replica.
		all := clientv3.Compare(clientv3.Value(noisePrefix), "=", noiseValue).WithPrefix()
		return clientv3.OpTxn([]clientv3.Cmp{all}, []clientv3.Op{put}, nil)
	case "prefix delete":
		return clientv3.OpDelete(noisePrefix, clientv3.WithPrefix())
	default:
		panic(fmt.Sprintf("%q is not a load", p.Load))
	}
}

// fill writes every key once.
func (p noisePlan) fill(client *clientv3.Client) error {
	failures := make([]error, fillClients)
	inParallel(fillClients, func(index int) {
		step := fillClients * batchKeys
		for first := index * batchKeys; first < p.Keys && failures[index] == nil; first += step {
			puts := make([]clientv3.Op, min(batchKeys, p.Keys-first))
			for i := range puts {
				puts[i] = clientv3.OpPut(noisePrefix+keyOf(first+i), noiseValue)
			}
			_, failures[index] = client.Txn(background).Then(puts...).Commit()
		}
	})
	return errors.Join(failures...)
}
