// Package keyspace gives each test a new keyspace of the cluster at $MATRIXKV_ENDPOINTS.
package keyspace

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// Test is the part of testing.TB that etcd's own test interface has too.
type Test interface {
	Cleanup(func())
	Error(...any)
	Fatal(...any)
}

// Keyspace is the name of a keyspace.
type Keyspace string

// Endpoints returns the URLs of the nodes.
func Endpoints() []string {
	return strings.Split(os.Getenv("MATRIXKV_ENDPOINTS"), ",")
}

// New creates a keyspace without automatic compaction, and deletes it after the test. A quota of 0
// is the default.
func New(t Test, quotaBytes int64) Keyspace {
	name := "test-" + strings.ToLower(rand.Text())
	quota := ""
	if quotaBytes > 0 {
		quota = fmt.Sprintf(`, "quotaBytes": %d`, quotaBytes)
	}
	body := fmt.Sprintf(`{"name": %q, "retentionMs": 0%s}`, name, quota)
	if err := call(http.MethodPost, "/v1/keyspaces", body); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := call(http.MethodDelete, "/v1/keyspaces/"+name, ""); err != nil {
			t.Error(err)
		}
	})
	return Keyspace(name)
}

// Config configures a client that selects the keyspace.
func (k Keyspace) Config(endpoints ...string) clientv3.Config {
	return clientv3.Config{Endpoints: endpoints, DialOptions: k.DialOptions(), Logger: zap.NewNop()}
}

// DialOptions add the header that selects the keyspace to every call.
func (k Keyspace) DialOptions() []grpc.DialOption {
	return []grpc.DialOption{grpc.WithPerRPCCredentials(k)}
}

func (k Keyspace) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"matrixkv-keyspace": string(k)}, nil
}

func (Keyspace) RequireTransportSecurity() bool { return false }

func call(method, path, body string) error {
	request, err := http.NewRequest(method, Endpoints()[0]+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	// etcd's tests would report an idle connection as a leaked goroutine.
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	}
	return err
}
