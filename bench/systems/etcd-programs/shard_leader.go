package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
)

// findShardLeader uses the public API to find the endpoint of the MatrixKV node that leads the
// first shard. That shard holds all keys as long as the data set is small.
func findShardLeader(endpoint string) (string, error) {
	var cluster struct {
		Shards []struct{ LeaderStoreID uint64 }
		Stores []struct {
			ID          uint64
			HTTPAddress string
		}
	}
	for _, path := range []string{"/v1/shards", "/v1/stores"} {
		if err := getJSON(endpoint+path, &cluster); err != nil {
			return "", fmt.Errorf("%s does not say who leads: %w", endpoint, err)
		}
	}
	for _, store := range cluster.Stores {
		if len(cluster.Shards) > 0 && store.ID == cluster.Shards[0].LeaderStoreID {
			return "http://" + store.HTTPAddress, nil
		}
	}
	return "", fmt.Errorf("%s knows no leader", endpoint)
}

func getJSON(url string, into any) error {
	response, err := (&http.Client{Timeout: operationTimeout}).Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return json.NewDecoder(response.Body).Decode(into)
}
