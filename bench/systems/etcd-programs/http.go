package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
)

// httpStore sends HTTP/1.1 requests to one MatrixKV node over a dedicated keep-alive connection.
// The pool of http.Client would use half as much CPU time as the nodes need to serve the requests.
type httpStore struct {
	host       string
	connection net.Conn
	requests   *bufio.Writer
	answers    *bufio.Reader
}

// openHTTP spreads the clients over the nodes.
func openHTTP(endpoints []string, clients int) ([]store, error) {
	stores := make([]store, clients)
	for i := range stores {
		host := strings.TrimPrefix(endpoints[i%len(endpoints)], "http://")
		connection, err := net.Dial("tcp", host)
		if err != nil {
			return nil, err
		}
		stores[i] = &httpStore{host, connection, bufio.NewWriter(connection), bufio.NewReader(connection)}
	}
	return stores, nil
}

func (s *httpStore) get(ctx context.Context, key string) error {
	return s.ask(ctx, "GET", "/v1/kv/"+key, nil)
}

func (s *httpStore) put(ctx context.Context, key, value string) error {
	return s.ask(ctx, "PUT", "/v1/kv/"+key, strings.NewReader(value))
}

func (s *httpStore) scan(ctx context.Context, first string, size int) error {
	return s.ask(ctx, "GET", fmt.Sprintf("/v1/kv?start=%s&limit=%d", first, size), nil)
}

func (s *httpStore) batch(ctx context.Context, writes []write) error {
	type put struct {
		Type     string `json:"type"`
		Key      []byte `json:"key"`
		Value    []byte `json:"value"`
		Encoding string `json:"encoding"`
	}
	puts := make([]put, len(writes))
	for i, write := range writes {
		puts[i] = put{"put", []byte(write.key), []byte(write.value), "base64"}
	}
	body, err := json.Marshal(map[string]any{"writes": puts})
	if err != nil {
		return err
	}
	return s.ask(ctx, "POST", "/v1/batch", bytes.NewReader(body))
}

func (s *httpStore) ask(ctx context.Context, method, path string, body io.Reader) error {
	request, err := http.NewRequest(method, "http://"+s.host+path, body)
	if err != nil {
		return err
	}
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		if err := s.connection.SetDeadline(deadline); err != nil {
			return err
		}
	}
	if err := errors.Join(request.Write(s.requests), s.requests.Flush()); err != nil {
		return err
	}
	response, err := http.ReadResponse(s.answers, request)
	if err != nil {
		return err
	}
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= 300 {
		return fmt.Errorf("%s: %s", response.Status, answer)
	}
	return err
}
