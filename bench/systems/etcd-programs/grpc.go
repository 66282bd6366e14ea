package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding"
	"google.golang.org/protobuf/encoding/protowire"
)

// grpcStore sends unary calls to a MatrixKV node, as generated code would. It encodes the few
// messages (proto/matrixkv/v1/kv.proto) manually, so that no protobuf compiler is needed.
type grpcStore struct{ connection *grpc.ClientConn }

// openGRPC spreads the clients over the nodes, using the same number of connections as for etcd.
func openGRPC(endpoints []string, clients int, secure *tls.Config) ([]store, error) {
	transport := insecure.NewCredentials()
	if secure != nil {
		transport = credentials.NewTLS(secure)
	}
	shared := make([]grpcStore, connections)
	for i := range shared {
		_, address, _ := strings.Cut(endpoints[i%len(endpoints)], "://")
		connection, err := grpc.NewClient(
			address,
			grpc.WithTransportCredentials(transport),
			grpc.WithDefaultCallOptions(grpc.ForceCodec(bytesCodec{})),
		)
		if err != nil {
			return nil, fmt.Errorf("cannot connect to %s: %w", address, err)
		}
		shared[i].connection = connection
	}
	stores := make([]store, clients)
	for i := range stores {
		stores[i] = shared[i%connections]
	}
	return stores, nil
}

func (s grpcStore) get(ctx context.Context, key string) error {
	answer, err := s.ask(ctx, "Get", field(nil, 1, key))
	if err == nil && len(answer) == 0 {
		return errors.New("the key is not there")
	}
	return err
}

func (s grpcStore) put(ctx context.Context, key, value string) error {
	_, err := s.ask(ctx, "Put", putRequest(write{key, value}))
	return err
}

func (s grpcStore) scan(ctx context.Context, first string, size int) error {
	request := protowire.AppendTag(field(nil, 1, first), 4, protowire.VarintType)
	_, err := s.ask(ctx, "Scan", protowire.AppendVarint(request, uint64(size)))
	return err
}

func (s grpcStore) batch(ctx context.Context, writes []write) error {
	var request []byte
	for _, write := range writes {
		request = field(request, 1, field(nil, 1, putRequest(write)))
	}
	_, err := s.ask(ctx, "Batch", request)
	return err
}

func (s grpcStore) ask(ctx context.Context, method string, request []byte) ([]byte, error) {
	var answer []byte
	err := s.connection.Invoke(ctx, "/matrixkv.v1.KV/"+method, &request, &answer)
	return answer, err
}

func putRequest(write write) []byte {
	return field(field(nil, 1, write.key), 2, write.value)
}

// field appends a length-delimited field.
func field[Value string | []byte](message []byte, number protowire.Number, value Value) []byte {
	message = protowire.AppendTag(message, number, protowire.BytesType)
	return append(protowire.AppendVarint(message, uint64(len(value))), value...)
}

// bytesCodec passes encoded messages through unchanged.
type bytesCodec struct{}

var _ encoding.Codec = bytesCodec{}

func (bytesCodec) Name() string { return "proto" }

func (bytesCodec) Marshal(message any) ([]byte, error) { return *message.(*[]byte), nil }

func (bytesCodec) Unmarshal(data []byte, message any) error {
	*message.(*[]byte) = data
	return nil
}
