module go-verdicts

// The versions are those of upstream's release: see ../../upstream-go.ts.
go 1.26.12

require (
	go.etcd.io/etcd/client/pkg/v3 v3.7.5
	go.etcd.io/etcd/pkg/v3 v3.7.5
	go.uber.org/zap v1.27.1
)

require (
	go.uber.org/multierr v1.11.0 // indirect
	golang.org/x/sys v0.50.0 // indirect
)
