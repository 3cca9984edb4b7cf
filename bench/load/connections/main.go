// Opens TLS connections with a client certificate, one after another in each of several clients. Each makes one request
// and is closed: for /version by HTTP/1.1, or for a key by gRPC. Prints one line of JSON.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

type result struct {
	Seconds float64 `json:"seconds"`
	Made    int     `json:"made"`
	Failed  int     `json:"failed"`
	P50Ms   float64 `json:"p50Ms"`
	P99Ms   float64 `json:"p99Ms"`
}

func main() {
	address := flag.String("address", "", "host:port")
	caFile := flag.String("ca", "", "PEM file")
	certFile := flag.String("cert", "", "PEM file")
	keyFile := flag.String("key", "", "PEM file")
	clients := flag.Int("clients", 100, "number of concurrent clients")
	duration := flag.Duration("duration", 5*time.Second, "duration of the whole run")
	byGrpc := flag.Bool("grpc", false, "use gRPC instead of HTTP/1.1")
	flag.Parse()

	config := tlsConfig(*caFile, *certFile, *keyFile)
	start := time.Now()
	var mutex sync.Mutex
	var took []float64
	failed := 0
	var running sync.WaitGroup
	for range *clients {
		running.Go(func() {
			for time.Since(start) < *duration {
				begun := time.Now()
				err := ask(*address, config, *byGrpc)
				ms := float64(time.Since(begun).Microseconds()) / 1000
				mutex.Lock()
				took = append(took, ms)
				if err != nil {
					failed++
				}
				mutex.Unlock()
			}
		})
	}
	running.Wait()
	sort.Float64s(took)
	json.NewEncoder(os.Stdout).Encode(result{
		Seconds: time.Since(start).Seconds(),
		Made:    len(took) - failed,
		Failed:  failed,
		P50Ms:   took[len(took)/2],
		P99Ms:   took[len(took)*99/100],
	})
}

func tlsConfig(caFile, certFile, keyFile string) *tls.Config {
	ca, err := os.ReadFile(caFile)
	if err != nil {
		panic(err)
	}
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		panic(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}}
}

// A gRPC message of three bytes: a RangeRequest for the key "k".
const rangeMessage = "\x00\x00\x00\x00\x03\x0a\x01k"

func ask(address string, config *tls.Config, byGrpc bool) error {
	transport := &http.Transport{
		DisableKeepAlives: true,
		Dial:              func(_, _ string) (net.Conn, error) { return net.Dial("tcp", address) },
		TLSClientConfig:   config.Clone(),
		ForceAttemptHTTP2: byGrpc,
	}
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: transport, Timeout: 10 * time.Second}
	var response *http.Response
	var err error
	if byGrpc {
		response, err = client.Post("https://"+address+"/etcdserverpb.KV/Range", "application/grpc", strings.NewReader(rangeMessage))
	} else {
		response, err = client.Get("https://" + address + "/version")
	}
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if _, err = io.Copy(io.Discard, response.Body); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK || (byGrpc && response.Trailer.Get("grpc-status") != "0") {
		return fmt.Errorf("refused: %s %v", response.Status, response.Trailer)
	}
	return nil
}
