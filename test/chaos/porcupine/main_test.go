package main

import (
	"fmt"
	"strings"
	"testing"
)

func read(atMs int, key, text string, version int) string {
	return fmt.Sprintf(`{"type":"get","key":%q,"startMs":%d,"endMs":%[2]d.5,"outcome":"ok","value":{"text":%q,"version":%d}}`,
		key, atMs, text, version)
}

// write puts text into the keys a and b if both have the version from.
func write(atMs, from int, text, ending string) string {
	put := fmt.Sprintf(`"type":"put","value":%q,"onlyIf":{"version":%d}`, text, from)
	return fmt.Sprintf(`{"type":"batch","startMs":%d,"endMs":%[1]d.5,"entries":[{"key":"a",%s},{"key":"b",%[2]s}],%s}`,
		atMs, put, ending)
}

func response(applied bool, version int) string {
	result := fmt.Sprintf(`{"conditionHeld":%t,"version":%d}`, applied, version)
	return fmt.Sprintf(`"outcome":"ok","value":{"applied":%t,"results":[%s,%[2]s]}`, applied, result)
}

func TestHistories(t *testing.T) {
	applied := write(1, 5, "new", response(true, 9))
	unknown := write(1, 5, "new", `"outcome":"unknown"`)
	for _, c := range []struct {
		name    string
		isValid bool
		calls   []string
	}{
		{"an applied batch", true, []string{applied, read(2, "b", "new", 9), write(3, 5, "x", response(false, 9))}},
		{"a read during a batch", true, []string{applied, read(1, "a", "old", 5)}},
		{"an unknown batch that never applies", true, []string{unknown, read(2, "a", "old", 5)}},
		{"an unknown batch that applies late", true, []string{unknown, read(2, "a", "old", 5), read(3, "b", "new", 7)}},
		{"a stale read", false, []string{applied, read(2, "a", "old", 5)}},
		{"half a batch", false, []string{unknown, read(2, "a", "new", 7), read(3, "b", "old", 5)}},
		{"a lost update", false, []string{applied, write(1, 5, "x", response(true, 10))}},
		{"a failed batch that applies", false, []string{write(1, 5, "new", `"outcome":"fail"`), read(2, "a", "new", 9)}},
		{"a rejection without a cause", false, []string{write(1, 5, "new", response(false, 9))}},
		{"a version that decreases", false, []string{write(1, 5, "new", response(true, 4))}},
		{"a version that does not grow", false, []string{unknown, read(2, "a", "new", 5)}},
		{"two versions of one write", false, []string{unknown, read(2, "a", "new", 7), read(3, "a", "new", 8)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			calls := append([]string{write(0, 0, "old", response(true, 5))}, c.calls...)
			_, err := check(strings.NewReader(`{"operations":[` + strings.Join(calls, ",") + `]}`))
			if c.isValid && err != nil || !c.isValid && fmt.Sprint(err) != "round 1: NOT LINEARIZABLE" {
				t.Fatalf("unexpected verdict: %v", err)
			}
		})
	}
}

func TestInvalidInputNeverPasses(t *testing.T) {
	for _, text := range []string{"", `{"format":"other"}`, `{"operations":[{"type":"get"}]}`, `{"operations":[`} {
		if _, err := check(strings.NewReader(text)); err == nil {
			t.Errorf("%q passed", text)
		}
	}
}
