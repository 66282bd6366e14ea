package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"sort"
)

// YCSB's exponent. With 10,000 keys, the hottest key gets 10% of the accesses.
const zipfExponent = 0.99

// Spreads the hot keys over the key space. It is prime, so no two ranks map to the same key.
const scatter = 1<<31 - 1

const keyPrefix = "bench-"

func keyOf(number int) string {
	return fmt.Sprintf(keyPrefix+"%08d", number)
}

// keyChoice picks random key numbers, like bench/load/key-choice.ts.
type keyChoice struct {
	keys int
	// The cumulative share of accesses by rank, hottest first. Nil for a uniform distribution.
	shares []float64
}

func newKeyChoice(keys int, isZipfian bool) keyChoice {
	if !isZipfian {
		return keyChoice{keys: keys}
	}
	shares := make([]float64, keys)
	sum := 0.0
	for rank := range shares {
		sum += 1 / math.Pow(float64(rank+1), zipfExponent)
		shares[rank] = sum
	}
	for rank := range shares {
		shares[rank] /= sum
	}
	return keyChoice{keys: keys, shares: shares}
}

func (c keyChoice) draw(random *rand.Rand) int {
	if c.shares == nil {
		return random.IntN(c.keys)
	}
	rank := sort.SearchFloat64s(c.shares, random.Float64())
	return min(rank, c.keys-1) * scatter % c.keys
}
