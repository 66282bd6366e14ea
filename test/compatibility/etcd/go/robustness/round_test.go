// Package robustness runs one round of etcd's robustness traffic and validation on a new keyspace.
// Its caller injects faults after the line "Ready for faults", and sends SIGUSR1 after the last one.
package robustness

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"
	"golang.org/x/time/rate"
	"google.golang.org/grpc/metadata"

	"matrixkv/test/etcd/keyspace"
)

var (
	trafficName = flag.String("traffic", "", "a key of `traffics`")
	commandsDir = flag.String("commands", "", "the directory in which the nodes record their commands")
	reportDir   = flag.String("report", "", "the directory that receives the history of a failed round")
)

var traffics = map[string]traffic.Traffic{
	"EtcdPut":                traffic.EtcdPut,
	"EtcdPutDeleteLease":     traffic.EtcdPutDeleteLease,
	"Kubernetes":             traffic.Kubernetes,
	"KubernetesCreateDelete": traffic.KubernetesCreateDelete,
}

const (
	// The traffic writes this many revisions before the faults, and again after them.
	revisionsPerPhase = 100
	successesMin      = 2 * revisionsPerPhase
	eventsMin         = 2 * revisionsPerPhase
	waitMax           = 2 * time.Minute
	validationMax     = 5 * time.Minute
	pollInterval      = 200 * time.Millisecond
)

type round struct {
	*testing.T
	// The recording clients take no dial options, so the context selects the keyspace.
	ctx     context.Context
	logger  *zap.Logger
	traffic traffic.Traffic
	// Its calls are not part of the history.
	observer *clientv3.Client
}

func TestRound(t *testing.T) {
	require.Contains(t, traffics, *trafficName)
	// These are longer than etcd's, so that more requests and watches continue across an election.
	traffic.RequestTimeout = time.Second
	traffic.WatchTimeout = 2 * time.Second
	name := keyspace.New(t, 0)
	observer, err := clientv3.New(clientv3.Config{Endpoints: keyspace.Endpoints(), Logger: zap.NewNop()})
	require.NoError(t, err)
	defer observer.Close()
	r := round{
		T:        t,
		ctx:      metadata.AppendToOutgoingContext(t.Context(), "matrixkv-keyspace", string(name)),
		logger:   zaptest.NewLogger(t, zaptest.Level(zap.ErrorLevel)),
		traffic:  traffics[*trafficName],
		observer: observer,
	}
	keyspaceID := r.waitForRevision(1).Header.ClusterId
	ids, start := identity.NewIDProvider(), time.Now()
	clients, followers := client.NewSet(ids, start), client.NewSet(ids, start)
	lastRevision, followed := make(chan int64, 1), make(chan error, 1)
	// One watch on each node must follow all keys up to the last revision.
	go func() {
		followed <- client.CollectClusterWatchEvents(r.ctx, client.CollectClusterWatchEventsParam{
			Lg: r.logger, Endpoints: keyspace.Endpoints(), MaxRevisionChan: lastRevision, ClientSet: followers,
		})
	}()
	r.runTraffic(clients)
	lastRevision <- r.writeLast(clients)
	select {
	case err := <-followed:
		require.NoError(t, err)
	case <-time.After(waitMax):
		t.Fatal("A watch has not reached the last revision")
	}
	r.validate(slices.Concat(clients.Reports(), followers.Reports()), keyspaceID)
	r.requireActivity(clients.Reports())
}

func (r round) runTraffic(clients *client.ClientSet) {
	endpoints, profile := keyspace.Endpoints(), traffic.KeyValueVeryLow
	require.NoError(r, traffic.CheckEmptyDatabaseAtStart(r.ctx, r.logger, endpoints, clients))
	var loops sync.WaitGroup
	finish := make(chan struct{})
	limiter := rate.NewLimiter(rate.Limit(profile.MaximalQPS), profile.BurstableQPS)
	keys, storage := traffic.NewKeyStore(10, "key"), traffic.NewKubernetesStorage()
	require.NoError(r, traffic.SimulateKeyValueTraffic(r.ctx, &loops, &profile, endpoints, clients, r.traffic,
		traffic.RunTrafficLoopParam{
			QPSLimiter: limiter, KeyStore: keys, Storage: storage, Finish: finish,
			IDs:                                clients.IdentityProvider(),
			LeaseIDStorage:                     identity.NewLeaseIDStorage(),
			NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(profile.MaxNonUniqueRequestConcurrency),
		}))
	require.NoError(r, traffic.SimulateWatchTraffic(r.ctx, &loops, &traffic.WatchDefault, endpoints, clients, r.traffic,
		traffic.RunWatchLoopParam{
			QPSLimiter: limiter, KeyStore: keys, Storage: storage, Finish: finish,
			Config: traffic.WatchDefault, Logger: r.logger,
		}))
	require.NoError(r, traffic.SimulateCompactionTraffic(r.ctx, &loops, &traffic.CompactionDefault, endpoints, clients, r.traffic,
		traffic.RunCompactLoopParam{Period: traffic.CompactionDefault.Period, Finish: finish}))

	healed := make(chan os.Signal, 1)
	signal.Notify(healed, syscall.SIGUSR1)
	r.waitForRevision(1 + revisionsPerPhase)
	fmt.Println("Ready for faults")
	<-healed
	r.waitForRevision(r.waitForRevision(1).Header.Revision + revisionsPerPhase)
	close(finish)
	loops.Wait()
}

func (r round) waitForRevision(revision int64) (response *clientv3.GetResponse) {
	r.retry(func(ctx context.Context) (err error) {
		response, err = r.observer.Get(ctx, "any")
		if err == nil && response.Header.Revision < revision {
			return fmt.Errorf("the revision is %d, expected %d", response.Header.Revision, revision)
		}
		return err
	})
	return response
}

// The validation needs a successful last write. It returns the revision of that write.
func (r round) writeLast(clients *client.ClientSet) int64 {
	writer, err := clients.NewClient(keyspace.Endpoints())
	require.NoError(r, err)
	var response *clientv3.PutResponse
	r.retry(func(ctx context.Context) (err error) {
		response, err = writer.Put(ctx, "last", strconv.Itoa(clients.IdentityProvider().NewRequestID()))
		return err
	})
	return response.Header.Revision
}

func (r round) retry(attempt func(context.Context) error) {
	for deadline := time.Now().Add(waitMax); ; time.Sleep(pollInterval) {
		ctx, cancel := context.WithTimeout(r.ctx, traffic.RequestTimeout)
		err := attempt(ctx)
		cancel()
		if err == nil {
			return
		}
		require.True(r, time.Now().Before(deadline), "No success within %v: %v", waitMax, err)
	}
}

func (r round) validate(reports []report.ClientReport, keyspaceID uint64) {
	isUnique := r.traffic.ExpectUniqueRevision()
	saved, err := report.NewTestReport(r.logger, *reportDir, nil, &report.TrafficDetail{ExpectUniqueRevision: isUnique})
	require.NoError(r, err)
	saved.SetClientReports(reports)
	// The validation panics if an event has a revision that no request explains.
	isValid := false
	defer func() { require.NoError(r, saved.Finalize(!isValid, false)) }()
	persisted := persistedRequests(r.T, keyspaceID)
	result := validate.ValidateAndReturnVisualize(r.logger, validate.Config{ExpectRevisionUnique: isUnique}, reports, persisted, validationMax)
	require.NoError(r, result.Error())
	// A check that was skipped has no error.
	require.Equal(r, validate.Success, result.Assumptions.Status, "assumptions")
	require.Equal(r, validate.Success, result.Linearization.Status, "linearization")
	require.Equal(r, validate.Success, result.Watch.Status, "watch")
	require.Equal(r, validate.Success, result.Serializable.Status, "serializable")
	isValid = true
}

func (r round) requireActivity(reports []report.ClientReport) {
	calls := traffic.CalculateStats(reports, 0, math.MaxInt64)
	watches := traffic.CalculateWatchStats(reports, 0, math.MaxInt64)
	require.GreaterOrEqual(r, calls.Successes, successesMin, "successful operations")
	require.GreaterOrEqual(r, watches.Events, eventsMin, "watch events")
	fmt.Printf("Validated %d successful and %d failed operations, and %d events of %d watches\n",
		calls.Successes, calls.Failures, watches.Events, watches.Requests)
}
