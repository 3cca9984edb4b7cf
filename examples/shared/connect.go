// Package shared has the parts that all example programs consist of.
package shared

import (
	"context"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// requestTimeout cancels requests that get no response. Without it, they wait forever.
const requestTimeout = 5 * time.Second

// Start returns the program's arguments, a client, and a context that ends when the program is asked to stop.
func Start(usage string) ([]string, *clientv3.Client, context.Context) {
	args := os.Args[1:]
	if len(args) != len(strings.Fields(usage))-1 {
		log.Fatalf("usage: %s", usage)
	}
	endpoints := os.Getenv("ETCD_ENDPOINTS")
	if endpoints == "" {
		log.Fatal("ETCD_ENDPOINTS is not set; expected host:port of each member, separated by commas")
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: strings.Split(endpoints, ","),
		// A connection that a firewall or a dead host has dropped looks open. Only keepalive pings detect this.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 5 * time.Second,
		// By default, gRPC waits up to two minutes between attempts to connect.
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 3 * time.Second},
			MinConnectTimeout: 5 * time.Second,
		})},
	})
	if err != nil {
		log.Fatalf("cannot use ETCD_ENDPOINTS=%s: %v", endpoints, err)
	}
	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	return args, client, ctx
}

// Forever retries after errors, such as a lost lease, until ctx ends.
func Forever(ctx context.Context, what string, once func() error) {
	for ctx.Err() == nil {
		err := once()
		if ctx.Err() != nil {
			return
		}
		log.Printf("%s: %v; trying again", what, err)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}
