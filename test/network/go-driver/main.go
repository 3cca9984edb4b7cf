// The driver of upstream's Go client. ../driver.ts describes the commands.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// The default of the appliance's client library.
const callTimeout = 10 * time.Second

type options struct {
	Endpoints   []string
	TLS         *struct{ CAFile, CertFile, KeyFile string }
	Credentials struct{ User, Password string }
}

type command struct {
	ID, Client, TTLSeconds int
	Op, Key, Value         string
	Options                options
}

type fields map[string]any

var (
	clients sync.Map
	output  sync.Mutex
)

func main() {
	for input := json.NewDecoder(os.Stdin); ; {
		var c command
		if input.Decode(&c) != nil {
			return
		}
		go func() {
			if err := c.run(); err != nil {
				c.reply(fields{"error": err.Error()})
			}
		}()
	}
}

func (c command) reply(reply fields) error {
	output.Lock()
	defer output.Unlock()
	reply["id"] = c.ID
	return json.NewEncoder(os.Stdout).Encode(reply)
}

func (c command) run() error {
	if c.Op == "connect" {
		return c.connect()
	}
	stored, ok := clients.Load(c.Client)
	if !ok {
		return errors.New("not connected")
	}
	client := stored.(*clientv3.Client)
	limited, cancel := context.WithTimeout(client.Ctx(), callTimeout)
	defer cancel()
	switch c.Op {
	case "close":
		clients.Delete(c.Client)
		client.Close()
		return c.reply(fields{})
	case "put":
		response, err := client.Put(limited, c.Key, c.Value)
		if err != nil {
			return err
		}
		return c.reply(fields{"revision": response.Header.Revision, "memberId": fmt.Sprint(response.Header.MemberId)})
	case "range":
		response, err := client.Get(limited, c.Key, clientv3.WithPrefix())
		if err != nil {
			return err
		}
		pairs := []fields{}
		for _, kv := range response.Kvs {
			pairs = append(pairs, fields{"key": string(kv.Key), "value": string(kv.Value),
				"createRevision": kv.CreateRevision, "modRevision": kv.ModRevision, "version": kv.Version})
		}
		return c.reply(fields{"revision": response.Header.Revision, "pairs": pairs})
	case "watch":
		return c.watch(client)
	default:
		return c.runInSession(client)
	}
}

func (c command) connect() (err error) {
	config := clientv3.Config{
		Endpoints:   c.Options.Endpoints,
		Username:    c.Options.Credentials.User,
		Password:    c.Options.Credentials.Password,
		DialTimeout: callTimeout,
		// Without keepalives it never leaves a silent member. gRPC allows no shorter interval.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 3 * time.Second,
		Logger:               zap.NewNop(),
	}
	if files := c.Options.TLS; files != nil {
		info := transport.TLSInfo{TrustedCAFile: files.CAFile, CertFile: files.CertFile, KeyFile: files.KeyFile}
		if config.TLS, err = info.ClientConfig(); err != nil {
			return err
		}
	}
	client, err := clientv3.New(config)
	if err != nil {
		return err
	}
	clients.Store(c.Client, client)
	return c.reply(fields{})
}

func (c command) watch(client *clientv3.Client) error {
	for from := clientv3.WithCreatedNotify(); ; {
		var last clientv3.WatchResponse
		for last = range client.Watch(client.Ctx(), c.Key, clientv3.WithPrefix(), from) {
			if last.Created {
				c.reply(fields{})
			}
			for _, event := range last.Events {
				reply := fields{"revision": event.Kv.ModRevision, "key": string(event.Kv.Key)}
				if event.Type == clientv3.EventTypePut {
					reply["value"] = string(event.Kv.Value)
				}
				c.reply(reply)
			}
		}
		if last.CompactRevision == 0 {
			return errors.Join(errors.New("the watch ended"), last.Err())
		}
		from = clientv3.WithRev(last.CompactRevision)
	}
}

func (c command) runInSession(client *clientv3.Client) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(c.TTLSeconds))
	if err != nil {
		return err
	}
	switch c.Op {
	case "lease":
		_, err = client.Put(client.Ctx(), c.Key, "", clientv3.WithLease(session.Lease()))
	case "lock":
		err = concurrency.NewMutex(session, c.Key).Lock(client.Ctx())
	case "observe":
		for leader := range concurrency.NewElection(session, c.Key).Observe(client.Ctx()) {
			c.reply(fields{"value": string(leader.Kvs[0].Value)})
		}
		err = errors.New("the observation ended")
	}
	if err != nil {
		return err
	}
	c.reply(fields{})
	<-session.Done()
	return errors.New("the session ended")
}
