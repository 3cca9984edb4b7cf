// Reads one JSON request per line, and prints what upstream finds in its file: a JSON list, or null for an error.
package main

import (
	"bufio"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/client/pkg/v3/tlsutil"
)

type request struct {
	Kind string
	File []byte
	// The key of a certificate, or the certificate of a key.
	Partner []byte
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func load(r request, file, partner string) []string {
	found := []string{}
	switch r.Kind {
	case "blocks":
		for block, rest := pem.Decode(r.File); block != nil; block, rest = pem.Decode(rest) {
			found = append(found, fmt.Sprintf("%s:%x", block.Type, block.Bytes))
		}
	case "ca":
		pool, err := tlsutil.NewCertPool([]string{file})
		if err != nil {
			return nil
		}
		for _, subject := range pool.Subjects() {
			var name pkix.RDNSequence
			_, err := asn1.Unmarshal(subject, &name)
			must(err)
			found = append(found, name.String())
		}
	case "cert", "key":
		if r.Kind == "key" {
			file, partner = partner, file
		}
		identity, err := tlsutil.NewCert(file, partner, nil)
		if err != nil {
			return nil
		}
		for _, der := range identity.Certificate {
			certificate, err := x509.ParseCertificate(der)
			if err != nil {
				// Peers reject this chain.
				return nil
			}
			found = append(found, certificate.Subject.String())
		}
	case "crl":
		// etcd's loader is private. 3.4 calls this function; 3.7 calls ParseRevocationList, which reads only DER.
		list, err := x509.ParseCRL(r.File)
		if err != nil {
			return nil
		}
		for _, entry := range list.TBSCertList.RevokedCertificates {
			found = append(found, fmt.Sprintf("%X", entry.SerialNumber))
		}
	}
	return found
}

func main() {
	directory, err := os.MkdirTemp("", "go-loaders-")
	must(err)
	defer os.RemoveAll(directory)
	file, partner := filepath.Join(directory, "file"), filepath.Join(directory, "partner")
	input, output := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	for {
		var r request
		err := input.Decode(&r)
		if err == io.EOF {
			return
		}
		must(err)
		if r.Kind != "blocks" {
			must(os.WriteFile(file, r.File, 0o600))
			must(os.WriteFile(partner, r.Partner, 0o600))
		}
		must(output.Encode(load(r, file, partner)))
	}
}
