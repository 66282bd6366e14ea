package main

import (
	"encoding/json"
	"maps"
	"math"
	"math/bits"
	"slices"
	"time"
)

// latencies is a latency histogram like that of bench/load/latencies.ts. Values are in
// microseconds, rounded down with a relative error below 1/64.
type latencies map[uint64]uint64

func (l latencies) add(took time.Duration) {
	microseconds := uint64(took.Microseconds())
	shift := max(bits.Len64(microseconds)-7, 0)
	l[microseconds>>shift<<shift]++
}

func (l latencies) addAll(others latencies) {
	for microseconds, count := range others {
		l[microseconds] += count
	}
}

func (l latencies) count() (sum uint64) {
	for _, count := range l {
		sum += count
	}
	return sum
}

// percentile returns the latency in milliseconds at the quantile share, or NaN without operations.
func (l latencies) percentile(share float64) float64 {
	left := math.Ceil(float64(l.count()) * share)
	for _, microseconds := range slices.Sorted(maps.Keys(l)) {
		if left -= float64(l[microseconds]); left <= 0 {
			return float64(microseconds) / 1000
		}
	}
	return math.NaN()
}

// MarshalJSON returns pairs of microseconds and count, in ascending order of latency.
func (l latencies) MarshalJSON() ([]byte, error) {
	pairs := make([][2]uint64, 0, len(l))
	for microseconds, count := range l {
		pairs = append(pairs, [2]uint64{microseconds, count})
	}
	slices.SortFunc(pairs, func(a, b [2]uint64) int { return int(a[0]) - int(b[0]) })
	return json.Marshal(pairs)
}
