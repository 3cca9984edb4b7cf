// Checks the load of a machine by rules that are kept in etcd, and reports there that the machine is alive.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"etcd-appliance/examples/shared"
)

type settings struct {
	intervalSeconds int
	// Load thresholds by rule name.
	rules map[string]int
}

func parse(values map[string]string) (settings, error) {
	parsed := settings{intervalSeconds: 10, rules: map[string]int{}}
	for key, value := range values {
		rule, isRule := strings.CutPrefix(key, "rules/")
		number, err := strconv.Atoi(value)
		switch {
		case isRule && err == nil && number >= 0:
			parsed.rules[rule] = number
		case key == "interval-seconds" && err == nil && number >= 1:
			parsed.intervalSeconds = number
		default:
			return parsed, fmt.Errorf("%s is %q; expected interval-seconds from 1, or rules/NAME from 0", key, value)
		}
	}
	return parsed, nil
}

func main() {
	args, client, ctx := shared.Start("agent HOST")
	defer client.Close()
	changes := make(chan settings)
	go watchLoad(ctx, changes)
	go shared.Follow(ctx, client, "/monitoring/settings/", func(snapshot shared.Snapshot) {
		next, err := parse(snapshot.Values)
		if err != nil {
			fmt.Printf("revision %d refused: %v\n", snapshot.Revision, err)
			return
		}
		fmt.Printf("revision %d in use: rules=%d interval=%d\n", snapshot.Revision, len(next.rules), next.intervalSeconds)
		changes <- next
	})
	// Outside of the settings: otherwise every agent would be notified of every other agent's updates.
	shared.Announce(ctx, client, "/monitoring/alive/"+args[0], "since "+time.Now().UTC().Format(time.RFC3339))
}

func watchLoad(ctx context.Context, changes <-chan settings) {
	current := <-changes
	for {
		select {
		case <-ctx.Done():
			return
		case current = <-changes:
		case <-time.After(time.Duration(current.intervalSeconds) * time.Second):
			load, err := loadAverage()
			if err != nil {
				log.Printf("cannot read the load: %v", err)
			}
			for rule, limit := range current.rules {
				if load >= float64(limit) {
					fmt.Printf("alert %s\n", rule)
				}
			}
		}
	}
}

// loadAverage is that of the last minute, on Linux.
func loadAverage() (float64, error) {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return 0, err
	}
	first, _, _ := strings.Cut(string(text), " ")
	return strconv.ParseFloat(first, 64)
}
