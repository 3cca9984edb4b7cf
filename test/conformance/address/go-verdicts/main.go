// Answers each line of standard input, a question of questions.ts, with the code of Go and of upstream etcd.
package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/pkg/v3/netutil"
	"go.uber.org/zap"
)

// Upstream checks the port only when it listens or dials.
func split(address string) string {
	host, port, err := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	if err != nil || portErr != nil {
		return "invalid"
	}
	return net.JoinHostPort(host, fmt.Sprint(number))
}

func answer(kind string, args []string) string {
	switch kind {
	case "ip":
		if ip := net.ParseIP(args[0]); ip != nil {
			return fmt.Sprint(ip, ip.IsLoopback(), ip.IsUnspecified())
		}
	case "split":
		return split(args[0])
	case "url":
		if urls, err := types.NewURLs(args); err == nil && split(urls[0].Host) != "invalid" {
			return urls[0].String() + " " + split(urls[0].Host)
		}
	case "same":
		some, others := strings.Split(args[0], ","), strings.Split(args[1], ",")
		same, _ := netutil.URLStringsEqual(context.Background(), zap.NewNop(), some, others)
		return fmt.Sprint(same)
	}
	return "invalid"
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Split(lines.Text(), " ")
		fmt.Println(lines.Text(), "=>", answer(words[0], words[1:]))
	}
}
