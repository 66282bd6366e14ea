package robustness

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"google.golang.org/protobuf/proto"
)

// position is the place of a command in the Raft log. One entry can hold several.
type position struct{ Index, Offset int }

// command is a line of ../../robustness/record-commands.ts.
type command struct {
	position
	// A retry has the session of its first attempt.
	Session string
	Outcome []byte
	Txn     []byte
	Compact *int64
	Grant   *int64 `json:",string"`
	Revoke  *int64 `json:",string"`
}

// persistedRequests returns the requests that the nodes have applied, in the order of the log.
func persistedRequests(t *testing.T, keyspaceID uint64) (requests []model.EtcdRequest) {
	sessions := map[string]bool{}
	for _, one := range readCommands(t, keyspaceID) {
		if !sessions[one.Session] {
			requests = append(requests, toRequest(t, one))
		}
		sessions[one.Session] = true
	}
	return requests
}

// readCommands merges the files of all processes. None needs to be complete, because a replica
// skips the commands that a snapshot covers.
func readCommands(t *testing.T, keyspaceID uint64) []command {
	paths, err := filepath.Glob(filepath.Join(*commandsDir, fmt.Sprintf("%d-*.jsonl", keyspaceID)))
	require.NoError(t, err)
	commands := map[position]command{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		// A kill can truncate the last line, but then that process has not acted on the command.
		for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
			var one command
			require.NoError(t, json.Unmarshal(line, &one))
			if other, ok := commands[one.position]; ok {
				require.Equal(t, other, one, "The replicas have diverged")
			}
			commands[one.position] = one
		}
	}
	return slices.SortedFunc(maps.Values(commands), func(a, b command) int {
		return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(a.Offset, b.Offset))
	})
}

func toRequest(t *testing.T, one command) model.EtcdRequest {
	switch {
	case one.Compact != nil:
		return model.EtcdRequest{Type: model.Compact, Compact: &model.CompactRequest{Revision: *one.Compact}}
	case one.Grant != nil:
		return model.EtcdRequest{Type: model.LeaseGrant, LeaseGrant: &model.LeaseGrantRequest{LeaseID: *one.Grant}}
	case one.Revoke != nil:
		return model.EtcdRequest{Type: model.LeaseRevoke, LeaseRevoke: &model.LeaseRevokeRequest{LeaseID: *one.Revoke}}
	}
	var request pb.TxnRequest
	require.NoError(t, proto.Unmarshal(one.Txn, &request))
	txn := model.TxnRequest{
		OperationsOnSuccess: toOperations(request.Success),
		OperationsOnFailure: toOperations(request.Failure),
	}
	// The traffic only tests a version or a revision for equality.
	for _, compare := range request.Compare {
		txn.Conditions = append(txn.Conditions, model.EtcdCondition{
			Key: string(compare.Key), ExpectedRevision: compare.GetModRevision(), ExpectedVersion: compare.GetVersion(),
		})
	}
	return model.EtcdRequest{Type: model.Txn, Txn: &txn}
}

func toOperations(requests []*pb.RequestOp) []model.EtcdOperation {
	operations := make([]model.EtcdOperation, len(requests))
	for i, request := range requests {
		operation := &operations[i]
		if put := request.GetRequestPut(); put != nil {
			operation.Type = model.PutOperation
			operation.Put = model.PutOptions{Key: string(put.Key), Value: model.ToValueOrHash(string(put.Value)), LeaseID: put.Lease}
		} else if deletion := request.GetRequestDeleteRange(); deletion != nil {
			operation.Type = model.DeleteOperation
			operation.Delete.Key = string(deletion.Key)
		} else {
			// The replay does not use the result of a read.
			operation.Type = model.RangeOperation
			operation.Range.Start = string(request.GetRequestRange().Key)
		}
	}
	return operations
}
