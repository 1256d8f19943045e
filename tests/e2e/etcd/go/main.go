// Uses a server through etcd's own Go client: for the tests, and for scripts/bench --gateway.
//
//	etcd-go [-seconds N] WHAT ENDPOINT...
//
// TLS and credentials come from ETCDCTL_CACERT and ETCDCTL_USER. Prints one JSON object.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
)

type figures map[string]float64

var (
	ctx     = context.Background()
	seconds = flag.Float64("seconds", 5, "how long a load lasts")
	limit   = flag.Duration("limit", 5*time.Minute, "after this time it fails")
	clients []*etcd.Client
	parts   = map[string]func() figures{
		"concurrency": checkConcurrency, "rivals": checkRivals,
		"writers": writers, "readers": readers, "one_key": oneKey,
		"list": list, "mutex": mutexQueue, "large": renewalsBesideLargeWrites,
		"fill": fillStore, "check": checkStore, "put": storePuts, "get": storeGets,
		"page": storePages, "endure": endure,
		"contend_mutex": contendForMutex, "contend_election": contendInElection,
	}
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func require(holds bool, what string) {
	if !holds {
		log.Panic("not true: ", what)
	}
}

func client(i int) *etcd.Client { return clients[i%len(clients)] }

func together(n int, work func(i int)) {
	var group sync.WaitGroup
	for i := range n {
		group.Go(func() { work(i) })
	}
	group.Wait()
}

func connect(endpoints ...string) *etcd.Client {
	config := etcd.Config{Endpoints: endpoints, DialTimeout: time.Minute}
	config.Username, config.Password, _ = strings.Cut(os.Getenv("ETCDCTL_USER"), ":")
	if file := os.Getenv("ETCDCTL_CACERT"); file != "" {
		config.TLS = must(transport.TLSInfo{TrustedCAFile: file}.ClientConfig())
	}
	return must(etcd.New(config))
}

func main() {
	flag.Parse()
	part := parts[flag.Arg(0)]
	if part == nil || flag.NArg() < 2 {
		log.Fatal("usage: etcd-go [-seconds N] WHAT ENDPOINT...")
	}
	time.AfterFunc(*limit, func() { log.Fatal("not in time") })
	for _, endpoint := range flag.Args()[1:] {
		clients = append(clients, connect(endpoint))
	}
	check(json.NewEncoder(os.Stdout).Encode(part()))
}
