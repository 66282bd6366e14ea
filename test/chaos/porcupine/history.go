package main

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
)

// round mirrors BankHistory in src/lib/verify/invariants/bank-check.ts.
type round struct{ Operations []call }

type call struct {
	Type           string // "get" or "batch"
	Key            string
	Entries        []entry
	StartMs, EndMs float64
	Outcome        string // "ok", "fail" or "unknown"
	Value          json.RawMessage
}

type entry struct {
	Type       string // "put" or "check"
	Key, Value string
	// The version is 0 if the key must be absent.
	OnlyIf struct{ Version int64 }
}

type entryResult struct {
	ConditionHeld bool
	Version       int64
}

// operations converts the calls. A call that failed has no effect, and is left out.
func (r round) operations() ([]porcupine.Operation, error) {
	const last = math.MaxInt64
	operations := []porcupine.Operation{{Input: end{}, Call: last - 1, Return: last}}
	for _, c := range r.Operations {
		steps, err := c.steps()
		if err != nil {
			return nil, fmt.Errorf("the call at %.3f ms: %w", c.StartMs, err)
		}
		start, finish := int64(c.StartMs*1e6), int64(c.EndMs*1e6)
		if c.Outcome == "unknown" {
			finish = last
		}
		for _, s := range steps {
			operations = append(operations, porcupine.Operation{Input: s, Call: start, Return: finish})
		}
	}
	return operations, nil
}

func (c call) steps() ([]step, error) {
	switch c.Type + " " + c.Outcome {
	case "get fail", "batch fail":
		return nil, nil
	case "get ok":
		read := get{key: c.Key}
		err := json.Unmarshal(c.Value, &read.item)
		return []step{read}, err
	case "batch unknown":
		return []step{unknownBatch{c.Entries}}, nil
	case "batch ok":
		return c.batchSteps()
	default:
		return nil, fmt.Errorf("type %q with outcome %q is not valid", c.Type, c.Outcome)
	}
}

func (c call) batchSteps() ([]step, error) {
	var response struct {
		Applied bool
		Results []entryResult
	}
	if err := json.Unmarshal(c.Value, &response); err != nil {
		return nil, err
	}
	results := response.Results
	hasFailed := slices.ContainsFunc(results, func(r entryResult) bool { return !r.ConditionHeld })
	if len(results) != len(c.Entries) || response.Applied == hasFailed {
		return nil, fmt.Errorf("the response %s contradicts itself or the request", c.Value)
	}
	if response.Applied {
		return []step{appliedBatch{c.Entries, results}}, nil
	}
	// The results of a rejected batch may be from different moments, so each is a step of its own.
	var steps []step
	for i, result := range results {
		if !result.ConditionHeld {
			steps = append(steps, failedCondition{c.Entries[i], result.Version})
		}
	}
	return steps, nil
}
