package main

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// resumeWatches measures how 1,000 watches of one stream each find their event after 50,000 changes
// of other keys.
func resumeWatches(s *session) {
	const watches = 1000
	revision := must(s.Put(s.ctx, "mark", "")).Header.Revision
	s.putAll("other-", 50_000, 100)
	s.putAll("quiet-", watches, 100)
	// The servers finish writing their files.
	time.Sleep(2 * time.Second)
	s.once(func() {
		var channels []clientv3.WatchChan
		for i := range watches {
			channels = append(channels, s.Watch(s.ctx, fmt.Sprintf("quiet-%08d", i), clientv3.WithRev(revision)))
		}
		for _, channel := range channels {
			response := <-channel
			exitOn(response.Err())
		}
	})
}

// watchAfterDelete reports the median delay of events in the 5 s after a large delete of other keys.
// The stream has 3,000 watches, and 50 puts of 4 KB arrive each second.
func watchAfterDelete(s *session) {
	const watches, puts = 3000, 250
	s.putAll("unwatched-", 1500, entryBytes)
	delays := make(chan float64, puts)
	for i := range watches {
		channel := s.Watch(s.ctx, fmt.Sprint("watched-", i))
		go func() {
			for response := range channel {
				for _, event := range response.Events {
					delays <- float64(time.Now().UnixMicro()-int64(binary.BigEndian.Uint64(event.Kv.Value))) / 1000
				}
			}
		}()
	}
	var all []float64
	s.once(func() {
		must(s.Delete(s.ctx, "unwatched-", clientv3.WithPrefix()))
		ticks := time.Tick(20 * time.Millisecond)
		for i := range puts {
			<-ticks
			value := binary.BigEndian.AppendUint64(nil, uint64(time.Now().UnixMicro()))
			must(s.Put(s.ctx, fmt.Sprint("watched-", i*11), string(value)+randomText(4000)))
		}
		for range puts {
			all = append(all, <-delays)
		}
	})
	slices.Sort(all)
	s.result.Ms = all[puts/2]
}
