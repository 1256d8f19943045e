// The unchanged etcd server, in the version that go.mod pins. Debian packages only older ones.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
