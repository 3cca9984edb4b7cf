// Does a job on one machine at a time, and continues where the last one stopped.
package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"etcd-appliance/examples/shared"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func main() {
	args, client, ctx := shared.Start("lock JOB WORKER")
	defer client.Close()
	job, worker := args[0], args[1]
	shared.Forever(ctx, "working on "+job, func() error {
		fmt.Printf("%s waits for the lock\n", worker)
		return shared.WithSession(ctx, client, func(owning context.Context, session *concurrency.Session) error {
			mutex := concurrency.NewMutex(session, "/locks/"+job)
			if err := mutex.Lock(owning); err != nil {
				return err
			}
			fmt.Printf("%s has the lock\n", worker)
			err := work(owning, client, mutex, job, worker)
			if ctx.Err() == nil {
				fmt.Printf("%s lost the lock\n", worker)
			}
			return err
		})
	})
	fmt.Printf("%s stopped\n", worker)
}

// work ends with the lock.
func work(owning context.Context, client *clientv3.Client, mutex *concurrency.Mutex, job, worker string) error {
	for {
		step, err := nextStep(owning, client, mutex, "/jobs/"+job)
		switch {
		case err == nil:
			fmt.Printf("%s did step %d\n", worker, step)
		case errors.Is(err, shared.ErrLeaseLost):
			return err
		}
		// After any other error the step may or may not have been applied. The next iteration finds out.
		select {
		case <-owning.Done():
			return shared.ErrLeaseLost
		case <-time.After(time.Second):
		}
	}
}

// nextStep writes only if the lock is still held. A worker that was suspended for a minute may believe that it is.
func nextStep(owning context.Context, client *clientv3.Client, mutex *concurrency.Mutex, key string) (int, error) {
	ctx, cancel := context.WithTimeout(owning, 5*time.Second)
	defer cancel()
	read, err := client.Get(ctx, key)
	if err != nil {
		return 0, err
	}
	done, changed := 0, int64(0)
	if len(read.Kvs) > 0 {
		changed = read.Kvs[0].ModRevision
		if done, err = strconv.Atoi(string(read.Kvs[0].Value)); err != nil {
			return 0, err
		}
	}
	written, err := client.Txn(ctx).
		If(mutex.IsOwner(), clientv3.Compare(clientv3.ModRevision(key), "=", changed)).
		Then(clientv3.OpPut(key, strconv.Itoa(done+1))).
		Commit()
	if err != nil {
		return 0, err
	}
	if !written.Succeeded {
		// Somebody else has the lock, or an earlier write has arrived late. Either way, stop working and release the lock.
		return 0, shared.ErrLeaseLost
	}
	return done + 1, nil
}
