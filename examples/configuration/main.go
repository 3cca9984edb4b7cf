// Keeps the settings of an application up to date while it runs.
package main

import (
	"fmt"
	"slices"
	"strconv"

	"etcd-appliance/examples/shared"
)

type settings struct {
	logLevel  string
	rateLimit int
}

var logLevels = []string{"debug", "info", "warn"}

// parse checks all settings, so that the application never runs with half of a change.
func parse(values map[string]string) (settings, error) {
	parsed := settings{logLevel: "info", rateLimit: 100}
	if level, found := values["log-level"]; found {
		if !slices.Contains(logLevels, level) {
			return parsed, fmt.Errorf("log-level is %q; expected debug, info or warn", level)
		}
		parsed.logLevel = level
	}
	if limit, found := values["rate-limit"]; found {
		number, err := strconv.Atoi(limit)
		if err != nil || number < 1 {
			return parsed, fmt.Errorf("rate-limit is %q; expected a whole number above 0", limit)
		}
		parsed.rateLimit = number
	}
	return parsed, nil
}

func main() {
	args, client, ctx := shared.Start("configuration APPLICATION")
	defer client.Close()
	shared.Follow(ctx, client, "/configuration/"+args[0]+"/", func(snapshot shared.Snapshot) {
		next, err := parse(snapshot.Values)
		if err != nil {
			fmt.Printf("revision %d refused: %v\n", snapshot.Revision, err)
			return
		}
		// Here the application applies its new settings.
		fmt.Printf("revision %d in use: log-level=%s rate-limit=%d\n", snapshot.Revision, next.logLevel, next.rateLimit)
	})
	fmt.Println("stopped")
}
