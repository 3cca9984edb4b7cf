module go-loaders

// The versions are those of upstream's release: see ../../upstream-go.ts.
go 1.26.12

require go.etcd.io/etcd/client/pkg/v3 v3.7.5
