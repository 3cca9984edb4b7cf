package shared

import (
	"context"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// leaseSeconds is how long keys outlive a program that has crashed or is partitioned. Shorter leases could expire while
// etcd elects a leader of its own.
const leaseSeconds = 10

// ErrLeaseLost says that etcd has removed the keys of this program, or may have.
var ErrLeaseLost = errors.New("the lease was lost")

// WithSession runs work with a lease that is kept alive. The context that work gets ends when the lease is lost, and
// with ctx.
// Afterwards the lease is revoked, which removes its keys.
func WithSession(ctx context.Context, client *clientv3.Client, work func(context.Context, *concurrency.Session) error) error {
	granting, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	lease, err := client.Grant(granting, leaseSeconds)
	if err != nil {
		return err
	}
	session, err := concurrency.NewSession(client, concurrency.WithLease(lease.ID), concurrency.WithTTL(leaseSeconds))
	if err != nil {
		return err
	}
	defer session.Close()
	owning, cancelOwning := context.WithCancel(ctx)
	defer cancelOwning()
	context.AfterFunc(session.Ctx(), cancelOwning)
	return work(owning, session)
}

// Announce keeps a key in etcd until ctx ends, and puts it back after its lease was lost.
func Announce(ctx context.Context, client *clientv3.Client, key, value string) {
	Forever(ctx, "announcing "+key, func() error {
		return WithSession(ctx, client, func(owning context.Context, session *concurrency.Session) error {
			putting, cancel := context.WithTimeout(owning, requestTimeout)
			defer cancel()
			if _, err := client.Put(putting, key, value, clientv3.WithLease(session.Lease())); err != nil {
				return err
			}
			fmt.Printf("announced %s\n", key)
			<-owning.Done()
			if ctx.Err() == nil {
				fmt.Printf("lost %s\n", key)
			}
			return ErrLeaseLost
		})
	})
	fmt.Printf("stopped announcing %s\n", key)
}
