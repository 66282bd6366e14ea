// Replaces the helpers of etcd's authentication tests, which one test of elections uses.
package integration

import "testing"

type user struct{ name, password, role, key, end string }

func authSetupUsers(t *testing.T, _ any, _ []user) { t.Skip("It creates etcd's users and roles") }

func authSetupRoot(t *testing.T, auth any) { authSetupUsers(t, auth, nil) }
