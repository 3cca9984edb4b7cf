// Registers an instance of a service for as long as it runs, or follows the instances of a service.
package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"etcd-appliance/examples/shared"
)

func main() {
	args, client, ctx := shared.Start("registry SERVICE ADDRESS|watch")
	defer client.Close()
	prefix := "/services/" + args[0] + "/"
	if address := args[1]; address != "watch" {
		// Register once the service is ready, and deregister before it stops serving.
		shared.Announce(ctx, client, prefix+address, address)
		return
	}
	shared.Follow(ctx, client, prefix, func(snapshot shared.Snapshot) {
		if len(snapshot.Values) == 0 {
			fmt.Printf("%s: no instance\n", args[0])
			return
		}
		addresses := slices.Sorted(maps.Values(snapshot.Values))
		fmt.Printf("%s: %s\n", args[0], strings.Join(addresses, " "))
	})
	fmt.Println("stopped")
}
