// The load of tests/bench/clients.c for etcd, through its own client library: each client has a
// connection, and one put under way.
//
//	clients ENDPOINT CLIENTS SECONDS
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	valueBytes = 344
	warmup     = time.Second
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func cpuMicroseconds() float64 {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e3
}

func main() {
	clients := make([]*clientv3.Client, must(strconv.Atoi(os.Args[2])))
	length := must(time.ParseDuration(os.Args[3] + "s"))
	ctx, cancel := context.WithTimeout(context.Background(), length+time.Minute)
	defer cancel()
	value := string(make([]byte, valueBytes))
	put := func(i int) { must(clients[i].Put(ctx, fmt.Sprint("clients/", i), value)) }
	for i := range clients {
		clients[i] = must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]}))
		put(i)
	}

	var group sync.WaitGroup
	var sent atomic.Int64
	tookMs := make([][]float64, len(clients))
	began, cpu := time.Now(), cpuMicroseconds()
	for i := range clients {
		group.Go(func() {
			for at := time.Since(began); at < length; at = time.Since(began) {
				put(i)
				sent.Add(1)
				if end := time.Since(began); end >= warmup && end < length {
					tookMs[i] = append(tookMs[i], (end-at).Seconds()*1e3)
				}
			}
		})
	}
	group.Wait()
	cpu = cpuMicroseconds() - cpu

	all := slices.Concat(tookMs...)
	slices.Sort(all)
	fmt.Println(string(must(json.Marshal(map[string]float64{
		"per_s":         float64(len(all)) / (length - warmup).Seconds(),
		"p50_ms":        all[len(all)/2],
		"p99_ms":        all[len(all)*99/100],
		"sent":          float64(sent.Load()),
		"client_cpu_us": cpu / float64(sent.Load()),
	}))))
}
