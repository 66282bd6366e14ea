package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"path/filepath"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// store is the system under test. Each client has one and runs its operations sequentially.
type store interface {
	// get fails if the key does not exist.
	get(ctx context.Context, key string) error
	put(ctx context.Context, key, value string) error
	// scan reads size consecutive keys, and fails if there are fewer.
	scan(ctx context.Context, first string, size int) error
	// batch applies the writes atomically.
	batch(ctx context.Context, writes []write) error
}

type write struct{ key, value string }

// openStores returns one store for each client.
func openStores(plan loadPlan, clients int) ([]store, error) {
	var secure *tls.Config
	if plan.TLS != "" {
		var err error
		if secure, err = tlsFiles(plan.TLS).ClientConfig(); err != nil {
			return nil, err
		}
	}
	endpoints, err := askedEndpoints(plan)
	if err != nil {
		return nil, err
	}
	switch plan.API {
	case "http":
		return openHTTP(endpoints, clients)
	case "grpc":
		return openGRPC(endpoints, clients, secure)
	case "etcd":
		// Like kube-apiserver, each client calls all endpoints in turn.
		return openEtcd(clients, secure, func(int) []string { return endpoints })
	default:
		return openEtcd(clients, secure, func(i int) []string { return []string{endpoints[i%len(endpoints)]} })
	}
}

// tlsFiles names the files of a directory that bench/systems/matrixkv-tls.ts has written.
func tlsFiles(directory string) transport.TLSInfo {
	return transport.TLSInfo{
		CertFile:       filepath.Join(directory, "tls.crt"),
		KeyFile:        filepath.Join(directory, "tls.key"),
		TrustedCAFile:  filepath.Join(directory, "ca.crt"),
		ClientCertAuth: true,
	}
}

// askedEndpoints returns the endpoints that the clients are spread over.
func askedEndpoints(plan loadPlan) ([]string, error) {
	switch {
	case plan.API == "" && plan.Ask != "all":
		leader, err := findLeader(plan.Endpoints)
		return []string{leader}, err
	case plan.Ask == "leader":
		leader, err := findShardLeader(plan.Endpoints[0])
		return []string{leader}, err
	default:
		return plan.Endpoints, nil
	}
}

// With a single connection, HTTP/2 would be the bottleneck instead of the store.
const connections = 8

type etcdStore struct{ client *clientv3.Client }

func openEtcd(clients int, secure *tls.Config, endpointsOf func(int) []string) ([]store, error) {
	shared := make([]etcdStore, connections)
	for i := range shared {
		client, err := connectWith(secure, endpointsOf(i))
		if err != nil {
			return nil, err
		}
		shared[i].client = client
	}
	stores := make([]store, clients)
	for i := range stores {
		stores[i] = shared[i%connections]
	}
	return stores, nil
}

// findLeader returns the leader's endpoint. Requests to the leader need no forwarding, which makes
// etcd up to twice as fast. The MatrixKV client finds leaders automatically.
func findLeader(endpoints []string) (string, error) {
	client, err := connect(endpoints...)
	if err != nil {
		return "", err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), operationTimeout)
	defer cancel()
	for _, endpoint := range endpoints {
		status, err := client.Status(ctx, endpoint)
		if err != nil {
			return "", fmt.Errorf("%s does not say who leads: %w", endpoint, err)
		}
		if status.Leader == status.Header.MemberId {
			return endpoint, nil
		}
	}
	return "", fmt.Errorf("none of %v leads", endpoints)
}

func connect(endpoints ...string) (*clientv3.Client, error) {
	return connectWith(nil, endpoints)
}

func connectWith(secure *tls.Config, endpoints []string) (*clientv3.Client, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: operationTimeout, TLS: secure})
	if err != nil {
		return nil, fmt.Errorf("cannot connect to %v: %w", endpoints, err)
	}
	return client, nil
}

func (s etcdStore) get(ctx context.Context, key string) error {
	answer, err := s.client.Get(ctx, key)
	return orWrongCount(err, answer, 1)
}

func (s etcdStore) put(ctx context.Context, key, value string) error {
	_, err := s.client.Put(ctx, key, value)
	return err
}

func (s etcdStore) scan(ctx context.Context, first string, size int) error {
	answer, err := s.client.Get(ctx, first, clientv3.WithFromKey(), clientv3.WithLimit(int64(size)))
	return orWrongCount(err, answer, size)
}

func (s etcdStore) batch(ctx context.Context, writes []write) error {
	puts := make([]clientv3.Op, len(writes))
	for i, write := range writes {
		puts[i] = clientv3.OpPut(write.key, write.value)
	}
	_, err := s.client.Txn(ctx).Then(puts...).Commit()
	return err
}

func orWrongCount(err error, answer *clientv3.GetResponse, expected int) error {
	if err == nil && len(answer.Kvs) != expected {
		return fmt.Errorf("expected %d keys, found %d", expected, len(answer.Kvs))
	}
	return err
}
