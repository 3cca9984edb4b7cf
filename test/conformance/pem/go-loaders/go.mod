module go-loaders

go 1.26.8

require go.etcd.io/etcd/client/pkg/v3 v3.7.5
