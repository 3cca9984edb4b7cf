// Reads one JSON object for each certificate chain from standard input, presents the chain in a TLS handshake, and
// prints a line for each: "accepted", or Go's error.
package main

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"os"
	"syscall"
	"time"
)

type chain struct {
	Presented [][]byte
	Trusted   [][]byte
	// Host is the name that a server must have. If it is empty, a client presents the chain.
	Host  string
	NowMs int64
}

// errAccepted ends a handshake before the signature of the presenting side is checked, so any key can sign.
var errAccepted = errors.New("accepted")

var anyKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func main() {
	input := json.NewDecoder(os.Stdin)
	for {
		var next chain
		if err := input.Decode(&next); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%q\n", verify(next))
	}
}

func verify(c chain) error {
	pool := x509.NewCertPool()
	for _, der := range c.Trusted {
		if certificate, err := x509.ParseCertificate(der); err == nil {
			pool.AddCert(certificate)
		}
	}
	identity := tls.Certificate{Certificate: c.Presented, PrivateKey: anyKey}
	presenting := &tls.Config{
		Certificates:         []tls.Certificate{identity},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &identity, nil },
		InsecureSkipVerify:   true,
		CurvePreferences:     []tls.CurveID{tls.X25519},
	}
	verifying := &tls.Config{
		Certificates:          []tls.Certificate{{Certificate: [][]byte{ownCertificate}, PrivateKey: anyKey}},
		ClientAuth:            tls.RequireAndVerifyClientCert,
		ClientCAs:             pool,
		RootCAs:               pool,
		ServerName:            c.Host,
		Time:                  func() time.Time { return time.UnixMilli(c.NowMs) },
		VerifyPeerCertificate: finish,
	}
	near, far := connect()
	defer near.Close()
	defer far.Close()
	if c.Host == "" {
		go tls.Client(far, presenting).Handshake()
		return tls.Server(near, verifying).Handshake()
	}
	go tls.Server(far, presenting).Handshake()
	return tls.Client(near, verifying).Handshake()
}

// finish replaces the rest of the handshake, in which Go would still reject a leaf whose RSA key is too short.
func finish(_ [][]byte, chains [][]*x509.Certificate) error {
	if key, ok := chains[0][0].PublicKey.(*rsa.PublicKey); ok {
		if err := rsa.VerifyPSS(key, crypto.SHA256, make([]byte, 32), nil, nil); err != rsa.ErrVerification {
			return err
		}
	}
	return errAccepted
}

var ownCertificate = must(x509.CreateCertificate(nil, template, template, anyKey.Public(), anyKey))

var template = &x509.Certificate{SerialNumber: big.NewInt(1)}

// connect returns two connected sockets. net.Pipe has no buffer, so an alert could block.
func connect() (net.Conn, net.Conn) {
	var ends [2]net.Conn
	for i, fd := range must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)) {
		file := os.NewFile(uintptr(fd), "socket")
		ends[i] = must(net.FileConn(file))
		file.Close()
	}
	return ends[0], ends[1]
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
