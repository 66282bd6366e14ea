// Checks the transfers of a chaos run for strict serializability with Porcupine, a linearizability
// checker that shares no code with MatrixKV.
//
//	npm run chaos -- --transfers /tmp/transfers.jsonl
//	go run -C test/chaos/porcupine . /tmp/transfers.jsonl
//
// Each line of the file is one round. Rounds have their own keys, so they are checked separately.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

const roundTimeout = time.Minute

func main() {
	summary, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(summary)
}

func run(args []string) (string, error) {
	if len(args) != 1 {
		return "", errors.New("usage: porcupine FILE, where FILE is from `npm run chaos -- --transfers FILE`")
	}
	file, err := os.Open(args[0])
	if err != nil {
		return "", err
	}
	defer file.Close()
	return check(file)
}

func check(input io.Reader) (string, error) {
	decoder := json.NewDecoder(input)
	rounds, calls, unknown := 0, 0, 0
	for {
		var next round
		err := decoder.Decode(&next)
		if errors.Is(err, io.EOF) {
			break
		}
		rounds++
		if err == nil {
			err = checkRound(next)
		}
		if err != nil {
			return "", fmt.Errorf("round %d: %w", rounds, err)
		}
		calls += len(next.Operations)
		for _, call := range next.Operations {
			if call.Outcome == "unknown" {
				unknown++
			}
		}
	}
	if calls == 0 {
		return "", errors.New("the history has no calls")
	}
	return fmt.Sprintf("Linearizable: %d calls in %d rounds, %d with unknown outcome", calls, rounds, unknown), nil
}

func checkRound(r round) error {
	operations, err := r.operations()
	if err != nil {
		return err
	}
	switch porcupine.CheckOperationsTimeout(model, operations, roundTimeout) {
	case porcupine.Ok:
		return nil
	case porcupine.Illegal:
		return errors.New("NOT LINEARIZABLE")
	default:
		return fmt.Errorf("undecided after %s", roundTimeout)
	}
}
