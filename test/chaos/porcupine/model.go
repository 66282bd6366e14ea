package main

import (
	"maps"

	"github.com/anishathalye/porcupine"
)

// The model is a map from keys to versioned values. All keys of a round form one object, so a
// linearizable history of it is strictly serializable.
var model = porcupine.Model{
	Init: func() any { return state{items: map[string]item{}} },
	Step: func(before, input, _ any) (bool, any) {
		after := before.(state)
		after.items = maps.Clone(after.items)
		isValid := input.(step).apply(&after)
		return isValid, after
	},
	Equal: func(a, b any) bool {
		return a.(state).isOver == b.(state).isOver && maps.Equal(a.(state).items, b.(state).items)
	},
}

type state struct {
	items map[string]item
	// All responses have been explained.
	isOver bool
}

// item is the zero value for an absent key.
type item struct {
	Text    string
	Version int64
	// A write with an unknown outcome returned no version, so Version is only a lower bound.
	isLowerBound bool
}

// step is a request with its response. apply reports whether the state allows that response.
type step interface{ apply(s *state) bool }

// observe reports whether the key can have this version, and remembers it.
func (s *state) observe(key string, version int64) bool {
	current := s.items[key]
	if current.isLowerBound && version >= current.Version {
		s.items[key] = item{Text: current.Text, Version: version}
		return true
	}
	return version == current.Version
}

type get struct {
	key  string
	item item
}

func (g get) apply(s *state) bool {
	return s.observe(g.key, g.item.Version) && s.items[g.key].Text == g.item.Text
}

type failedCondition struct {
	entry   entry
	version int64
}

func (f failedCondition) apply(s *state) bool {
	return f.version != f.entry.OnlyIf.Version && s.observe(f.entry.Key, f.version)
}

type appliedBatch struct {
	entries []entry
	results []entryResult
}

func (b appliedBatch) apply(s *state) bool {
	var shared int64
	for i, e := range b.entries {
		before, after := e.OnlyIf.Version, b.results[i].Version
		if !s.observe(e.Key, before) {
			return false
		}
		if e.Type == "check" {
			if after != before {
				return false
			}
			continue
		}
		if after <= before || (shared != 0 && after != shared) {
			return false
		}
		shared = after
		s.items[e.Key] = item{Text: e.Value, Version: after}
	}
	return true
}

// unknownBatch takes effect at any time after its start, or never. "Never" is a place after the
// end: if the batch could be skipped anywhere, the search would try every subset of such batches.
type unknownBatch struct{ entries []entry }

func (b unknownBatch) apply(s *state) bool {
	if s.isOver {
		return true
	}
	hasPut := false
	for _, e := range b.entries {
		if !s.observe(e.Key, e.OnlyIf.Version) {
			return false
		}
		if e.Type == "put" {
			hasPut = true
			s.items[e.Key] = item{Text: e.Value, Version: e.OnlyIf.Version + 1, isLowerBound: true}
		}
	}
	return hasPut
}

// end follows the last response.
type end struct{}

func (end) apply(s *state) bool {
	s.isOver = true
	return true
}
