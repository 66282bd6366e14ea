package main

import (
	"context"
	"errors"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// apiServer makes the calls of k8s.io/apiserver's etcd3 package, for one client of the load.
type apiServer struct {
	client *clientv3.Client
	// The key that it updates, and its last known revision.
	key         string
	modRevision int64
	// Where the current list continues, and its revision, which is 0 before the first page.
	nextKey      string
	listRevision int64
}

// update writes the key if it is unchanged, and otherwise reads it and tries again.
func (s *apiServer) update(ctx context.Context, value string) error {
	for {
		response, err := s.client.Txn(ctx).
			If(clientv3.Compare(clientv3.ModRevision(s.key), "=", s.modRevision)).
			Then(clientv3.OpPut(s.key, value)).
			Else(clientv3.OpGet(s.key)).Commit()
		if err != nil {
			return err
		}
		if response.Succeeded {
			s.modRevision = response.Header.Revision
			return nil
		}
		found := response.Responses[0].GetResponseRange().Kvs
		if len(found) == 0 {
			return errors.New("the key is not there")
		}
		s.modRevision = found[0].ModRevision
	}
}

// listPage reads the next page of all keys, at the revision of the first page.
func (s *apiServer) listPage(ctx context.Context, size int) error {
	if s.listRevision == 0 {
		s.nextKey = keyPrefix
	}
	page, err := s.client.Get(ctx, s.nextKey, clientv3.WithRange(clientv3.GetPrefixRangeEnd(keyPrefix)),
		clientv3.WithLimit(int64(size)), clientv3.WithRev(s.listRevision))
	if err != nil {
		return err
	}
	if !page.More {
		s.listRevision = 0
		return nil
	}
	if s.listRevision == 0 {
		s.listRevision = page.Header.Revision
	}
	s.nextKey = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	return orWrongCount(nil, page, size)
}
