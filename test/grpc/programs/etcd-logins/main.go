// Usage: etcd-logins URL. Opens a watch for each of 250 users of an empty keyspace, and prints
// "watching". After a line on its input, it fails unless all of them still get events.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const users = 250

var ctx = context.Background()

func main() {
	root := connect("")
	must(root.UserAdd(ctx, "root", "secret"))
	must(root.RoleAdd(ctx, "root"))
	must(root.UserGrantRole(ctx, "root", "root"))
	for user := range users {
		must(root.UserAdd(ctx, fmt.Sprint(user), "secret"))
		must(root.UserGrantRole(ctx, fmt.Sprint(user), "root"))
	}
	must(root.AuthEnable(ctx))
	var watches []clientv3.WatchChan
	for user := range users {
		watch := connect(fmt.Sprint(user)).Watch(ctx, "key", clientv3.WithCreatedNotify())
		<-watch
		watches = append(watches, watch)
	}
	root = connect("root")
	fmt.Println("watching")
	fmt.Scanln()
	must(root.Put(ctx, "key", "1"))
	for user, watch := range watches {
		response := <-watch
		for response.Created {
			response = <-watch
		}
		if len(response.Events) != 1 {
			log.Fatalf("The watch of user %d has ended: %v", user, response.Err())
		}
	}
}

func connect(user string) *clientv3.Client {
	config := clientv3.Config{Endpoints: os.Args[1:], Username: user, Password: "secret"}
	return must(clientv3.New(config))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
