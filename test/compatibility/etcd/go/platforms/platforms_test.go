// Package platforms makes the calls that platforms make beside those of their kube-apiservers.
// $MATRIXKV_USERS has a directory for each, with a certificate that reaches one empty keyspace.
package platforms

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"matrixkv/test/etcd/keyspace"
)

func TestKamajiAddsAndRemovesATenant(t *testing.T) {
	ctx, client, ok := t.Context(), connect(t, "kamaji"), succeeds(t)
	const name, prefix = "shop", "/shop/"
	requireAbsent := func() {
		_, err := client.UserGet(ctx, name)
		require.Equal(t, rpctypes.ErrUserNotFound, err)
		_, err = client.RoleGet(ctx, name)
		require.Equal(t, rpctypes.ErrRoleNotFound, err)
	}
	// The operator does this for a keyspace with a client authority.
	ok(client.UserAddWithOptions(ctx, "root", "", &clientv3.UserAddOptions{NoPassword: true}))
	ok(client.UserGrantRole(ctx, "root", "root"))
	ok(client.AuthEnable(ctx))

	ok(client.AuthStatus(ctx))
	requireAbsent()
	ok(client.UserAddWithOptions(ctx, name, "unused", &clientv3.UserAddOptions{NoPassword: true}))
	ok(client.RoleAdd(ctx, name))
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	ok(client.RoleGrantPermission(ctx, name, prefix, clientv3.GetPrefixRangeEnd(prefix), readWrite))
	ok(client.UserGrantRole(ctx, name, name))
	user, err := client.UserGet(ctx, name)
	require.NoError(t, err)
	require.Equal(t, []string{name}, user.Roles)

	ok(client.Put(ctx, prefix+"key", ""))
	ok(client.RoleDelete(ctx, name))
	ok(client.Delete(ctx, prefix, clientv3.WithPrefix()))
	ok(client.UserDelete(ctx, name))
	requireAbsent()
	require.Empty(t, list(t, client, prefix))
}

func TestK3sLocksFillsAndMovesItsBootstrapKey(t *testing.T) {
	client := connect(t, "k3s")
	const prefix, key, rotated = "/bootstrap", "/bootstrap/old", "/bootstrap/new"
	require.Empty(t, list(t, client, prefix))
	// An empty value is the lock of the first server.
	lock := changeAt(t, client, 0, clientv3.OpPut(key, ""))
	require.NotZero(t, lock)
	require.Zero(t, changeAt(t, client, 0, clientv3.OpPut(key, "")))
	require.Equal(t, map[string]string{key: ""}, list(t, client, prefix))
	filled := changeAt(t, client, lock, clientv3.OpPut(key, "authorities"))
	require.Greater(t, filled, lock)
	require.Zero(t, changeAt(t, client, lock, clientv3.OpDelete(key)))

	// A new token changes the key.
	require.NotZero(t, changeAt(t, client, 0, clientv3.OpPut(rotated, "authorities")))
	require.NotZero(t, changeAt(t, client, filled, clientv3.OpDelete(key)))
	require.Equal(t, map[string]string{rotated: "authorities"}, list(t, client, prefix))
}

func TestKubeadmReadsTheVersionOfEachEndpoint(t *testing.T) {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: credentials(t, "kubeadm")}}
	for _, endpoint := range keyspace.Endpoints() {
		response, err := client.Get(endpoint + "/version")
		require.NoError(t, err)
		defer response.Body.Close()
		var version struct{ Etcdserver string }
		require.NoError(t, json.NewDecoder(response.Body).Decode(&version))
		require.Regexp(t, `^3\.7\.\d+$`, version.Etcdserver)
	}
}

func TestVclusterWatchesMappingsAndRestoresASnapshot(t *testing.T) {
	ctx, client, ok := t.Context(), connect(t, "vcluster"), succeeds(t)
	const prefix = "/vcluster/mappings/"
	// It starts once this call succeeds.
	ok(client.MemberList(ctx))
	watch := client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV(),
		clientv3.WithProgressNotify(), clientv3.WithCreatedNotify())
	require.True(t, (<-watch).Created)
	for index := range 4 {
		require.NotZero(t, changeAt(t, client, 0, clientv3.OpPut(fmt.Sprint(prefix, index), "pod")))
	}
	ok(client.Txn(ctx).Then(clientv3.OpGet(prefix+"3"), clientv3.OpDelete(prefix+"3")).Commit())
	var events []*clientv3.Event
	for len(events) < 5 {
		response, open := <-watch
		require.True(t, open)
		events = append(events, response.Events...)
	}
	require.Equal(t, clientv3.EventTypeDelete, events[4].Type)
	require.Equal(t, "pod", string(events[4].PrevKv.Value))

	// A snapshot reads all its pages at the revision of the first.
	saved, end := list(t, client, "/"), clientv3.WithRange("0")
	first, err := client.Get(ctx, "/", end, clientv3.WithLimit(2))
	require.NoError(t, err)
	require.True(t, first.More)
	ok(client.Put(ctx, prefix+"later", ""))
	next, atFirst := string(first.Kvs[1].Key)+"\x00", clientv3.WithRev(first.Header.Revision)
	second, err := client.Get(ctx, next, end, clientv3.WithLimit(2), atFirst)
	require.NoError(t, err)
	require.False(t, second.More)

	ok(client.Delete(ctx, "/", clientv3.WithPrefix()))
	var revision int64
	for _, pair := range append(first.Kvs, second.Kvs...) {
		revision = changeAt(t, client, 0, clientv3.OpPut(string(pair.Key), string(pair.Value)))
	}
	ok(client.Compact(ctx, revision, clientv3.WithCompactPhysical()))
	require.Equal(t, saved, list(t, client, "/"))
	_, err = client.Get(ctx, next, atFirst)
	require.ErrorIs(t, err, rpctypes.ErrCompacted)
}

// changeAt returns the revision of the change, or 0 if the key's last change is not `modified`.
func changeAt(t *testing.T, client *clientv3.Client, modified int64, change clientv3.Op) int64 {
	key := string(change.KeyBytes())
	unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", modified)
	result, err := client.Txn(t.Context()).If(unchanged).Then(change).Else(clientv3.OpGet(key)).Commit()
	require.NoError(t, err)
	if !result.Succeeded {
		return 0
	}
	return result.Header.Revision
}

func list(t *testing.T, client *clientv3.Client, prefix string) map[string]string {
	response, err := client.Get(t.Context(), prefix, clientv3.WithPrefix())
	require.NoError(t, err)
	values := map[string]string{}
	for _, pair := range response.Kvs {
		values[string(pair.Key)] = string(pair.Value)
	}
	return values
}

func succeeds(t *testing.T) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		require.NoError(t, err)
	}
}

func connect(t *testing.T, user string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{
		Endpoints: keyspace.Endpoints(), TLS: credentials(t, user), Logger: zap.NewNop(),
	})
	require.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	return client
}

func credentials(t *testing.T, user string) *tls.Config {
	path := func(file string) string { return filepath.Join(os.Getenv("MATRIXKV_USERS"), user, file) }
	certificate, err := tls.LoadX509KeyPair(path("tls.crt"), path("tls.key"))
	require.NoError(t, err)
	authority, err := os.ReadFile(path("ca.crt"))
	require.NoError(t, err)
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM(authority))
	return &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: roots}
}
