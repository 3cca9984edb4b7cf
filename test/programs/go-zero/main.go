// Registers a service with go-zero's publisher, and prints the instances that its subscriber sees after each change.
// Usage: go-zero ENDPOINT SERVICE INSTANCE
package main

import (
	"log"
	"os"
	"slices"

	"github.com/zeromicro/go-zero/core/discov"
)

func main() {
	endpoints, service, instance := os.Args[1:2], os.Args[2], os.Args[3]
	subscriber, err := discov.NewSubscriber(endpoints, service)
	if err != nil {
		log.Fatal(err)
	}
	subscriber.AddListener(func() {
		log.New(os.Stderr, "", 0).Println("instances:", slices.Sorted(slices.Values(subscriber.Values())))
	})
	if err := discov.NewPublisher(endpoints, service, instance).KeepAlive(); err != nil {
		log.Fatal(err)
	}
	select {}
}
