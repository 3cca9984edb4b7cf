package shared

import (
	"context"
	"errors"
	"maps"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Snapshot is everything below a prefix at one revision.
type Snapshot struct {
	Revision int64
	// Values by their keys, without the prefix.
	Values map[string]string
}

// Follow calls changed with everything below the prefix, first at once and then after each change, until ctx ends.
func Follow(ctx context.Context, client *clientv3.Client, prefix string, changed func(Snapshot)) {
	var known map[string]string
	update := func(revision int64, values map[string]string) {
		if known == nil || !maps.Equal(known, values) {
			known = maps.Clone(values)
			changed(Snapshot{revision, known})
		}
	}
	Forever(ctx, "following "+prefix, func() error { return readAndWatch(ctx, client, prefix, update) })
}

// readAndWatch ends when the watch cannot continue, as after a compaction. Lost connections do not end it: the client
// resumes its watches.
func readAndWatch(ctx context.Context, client *clientv3.Client, prefix string, update func(int64, map[string]string)) error {
	reading, cancelReading := context.WithTimeout(ctx, requestTimeout)
	defer cancelReading()
	read, err := client.Get(reading, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	values := map[string]string{}
	for _, kv := range read.Kvs {
		values[strings.TrimPrefix(string(kv.Key), prefix)] = string(kv.Value)
	}
	update(read.Header.Revision, values)

	// The next revision: nothing is missed between the read and the watch. A member without a leader cancels the watch
	// instead of staying silent.
	watching, cancelWatching := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancelWatching()
	for response := range client.Watch(watching, prefix, clientv3.WithPrefix(), clientv3.WithRev(read.Header.Revision+1)) {
		if err := response.Err(); err != nil {
			return err
		}
		var revision int64
		for _, event := range response.Events {
			name := strings.TrimPrefix(string(event.Kv.Key), prefix)
			if event.Type == clientv3.EventTypeDelete {
				delete(values, name)
			} else {
				values[name] = string(event.Kv.Value)
			}
			revision = event.Kv.ModRevision
		}
		// All changes of a transaction arrive in one response, so nobody sees half of them.
		if revision > 0 {
			update(revision, values)
		}
	}
	return errors.New("the watch has ended")
}
