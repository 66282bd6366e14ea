// Prints what kstatus makes of the Kubernetes object in its argument, which is JSON. Flux and
// `helm --wait` decide with this library whether a resource is ready.
package main

import (
	"fmt"
	"log"
	"os"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
)

func main() {
	var object unstructured.Unstructured
	if err := object.UnmarshalJSON([]byte(os.Args[1])); err != nil {
		log.Fatal(err)
	}
	result, err := status.Compute(&object)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s: %s", result.Status, result.Message)
}
