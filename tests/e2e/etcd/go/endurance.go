// Holds many leases and watches for a time, and counts those that are lost.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"strconv"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

const (
	holderClients = 20
	holderWorkers = 100
	holderTTL     = 30
	holderRounds  = 4
)

var nHolders = flag.Int("leases", 10000, "how many leases endure, each with two watches")

// A holder has a lease with one key, and two watches on that key.
type holder struct {
	client    *etcd.Client
	key       string
	lease     etcd.LeaseID
	isLost    atomic.Bool
	lastRound [2]atomic.Int64 // that each watch has seen; -1: it has ended or missed a change
}

func (h *holder) follow(changes etcd.WatchChan, lastRound *atomic.Int64) {
	defer lastRound.Store(-1)
	var version int64
	for response := range changes {
		if response.Err() != nil {
			log.Print(h.key, ": ", response.Err())
		}
		for _, event := range response.Events {
			if version++; event.Kv.Version != version {
				log.Print(h.key, ": expected version ", version, ", and got ", event)
				return
			}
			lastRound.Store(must(strconv.ParseInt(string(event.Kv.Value), 10, 64)))
		}
	}
}

func (h *holder) begin() {
	h.lease = must(h.client.Grant(ctx, holderTTL)).ID
	renewals := must(h.client.KeepAlive(ctx, h.lease))
	go func() {
		for range renewals {
		}
		h.isLost.Store(true)
	}()
	for i := range h.lastRound {
		go h.follow(h.client.Watch(ctx, h.key), &h.lastRound[i])
	}
}

// A put can fail while a server is killed, and the client does not repeat it by itself.
func (h *holder) write(round int) {
	for !h.isLost.Load() {
		attempt, cancel := context.WithTimeout(ctx, holderTTL*time.Second)
		_, err := h.client.Put(attempt, h.key, strconv.Itoa(round), etcd.WithLease(h.lease))
		cancel()
		if err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// Spreads the work evenly over the duration.
func forHolders(holders []holder, duration time.Duration, work func(*holder)) {
	began := time.Now()
	together(holderWorkers, func(first int) {
		for i := first; i < len(holders); i += holderWorkers {
			time.Sleep(duration/time.Duration(len(holders))*time.Duration(i) - time.Since(began))
			work(&holders[i])
		}
	})
}

func countLosses(holders []holder) figures {
	lost := figures{"lost_leases": 0, "lost_watches": 0}
	for i := range holders {
		if holders[i].isLost.Load() {
			lost["lost_leases"]++
		}
		for k := range holders[i].lastRound {
			if holders[i].lastRound[k].Load() != holderRounds {
				lost["lost_watches"]++
			}
		}
	}
	return lost
}

// Logs "holding" when the time begins. Each client knows all endpoints.
func endure() figures {
	holders := make([]holder, *nHolders)
	for i := range holders {
		if i < holderClients {
			holders[i].client = connect(flag.Args()[1:]...)
		}
		holders[i].client, holders[i].key = holders[i%holderClients].client, fmt.Sprint("held/", i)
	}
	ms := timed(func() { forHolders(holders, 0, (*holder).begin) })
	log.Print("holding")
	for round := 1; round <= holderRounds; round++ {
		duration := time.Duration(*seconds*float64(time.Second)) / holderRounds
		forHolders(holders, duration, func(h *holder) { h.write(round) })
		log.Printf("round %d of %d is written", round, holderRounds)
	}
	for i := 0; i < 60 && countLosses(holders)["lost_watches"] > 0; i++ {
		time.Sleep(time.Second)
	}
	result := countLosses(holders)
	kept := must(holders[0].client.Get(ctx, "held/", etcd.WithPrefix(), etcd.WithCountOnly())).Count
	result["lost_leases"] = max(result["lost_leases"], float64(int64(len(holders))-kept))
	result["begin_ms"] = ms
	return result
}
