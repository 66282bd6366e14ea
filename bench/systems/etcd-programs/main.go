// The etcd side of `npm run bench -- --against etcd`. The program runs either as an etcd member or
// as the load generator, so that each is a separate process whose CPU time and memory can be
// measured. The load generator can also target MatrixKV over HTTP or gRPC.
//
//	etcd-bench member '{"name": "m0", ...}'
//	etcd-bench load '{"endpoints": [...], ...}'
//	etcd-bench scenario '{"name": "txn", ...}'
//	etcd-bench tenants '{"tenants": [...], ...}'
//	etcd-bench noise '{"load": "put", ...}'
//	etcd-bench operation '{"name": "count", ...}'
//
// It exits when its standard input closes, so that it cannot outlive the benchmark.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
)

func main() {
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(1)
	}()
	exitOn(run(os.Args[1:]))
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 2 {
		return fmt.Errorf("usage: etcd-bench member|load|scenario|tenants|noise|operation JSON, but there are %d arguments", len(args))
	}
	switch args[0] {
	case "member":
		return runWith(args[1], runMember)
	case "load":
		return runWith(args[1], runLoad)
	case "scenario":
		return runWith(args[1], runScenario)
	case "tenants":
		return runWith(args[1], runTenants)
	case "noise":
		return runWith(args[1], runNoise)
	case "operation":
		return runWith(args[1], runOperation)
	default:
		return fmt.Errorf("%q is not member, load, scenario, tenants, noise or operation", args[0])
	}
}

func runWith[Plan any](text string, run func(Plan) error) error {
	var plan Plan
	if err := json.Unmarshal([]byte(text), &plan); err != nil {
		return fmt.Errorf("cannot understand the plan %s: %w", text, err)
	}
	return run(plan)
}
