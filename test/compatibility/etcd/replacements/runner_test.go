// Makes the tests that etcd shares between its frameworks use the integration framework, without TLS.
package common

import (
	"go.etcd.io/etcd/tests/v3/framework/config"
	"go.etcd.io/etcd/tests/v3/framework/integration"
)

var WithAuth, WithAuthToken, WithEndpoints = integration.WithAuth, integration.WithAuthToken, integration.WithEndpoints

func init() {
	testRunner = integration.NewIntegrationRunner()
	clusterTestCases = func() []testCase {
		return []testCase{{name: "NoTLS", config: config.ClusterConfig{ClusterSize: 3}}}
	}
}

// Only a skipped test calls these helpers of the membership tests.
func getMemberIDToEndpoints(...any) (memberIDToEndpoints map[uint64]string) { panic("unreachable") }
func memberToRemove(...any) (memberID uint64, clusterID uint64)             { panic("unreachable") }
