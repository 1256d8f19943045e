package main

import (
	"errors"
	"strings"
	"sync/atomic"

	"go.etcd.io/etcd/client/v3/concurrency"
)

func session(i int) *concurrency.Session { return must(concurrency.NewSession(client(i))) }

func checkMutex() {
	var inside atomic.Int32
	together(20, func(i int) {
		own := session(i)
		mutex := concurrency.NewMutex(own, "go/mutex")
		check(mutex.Lock(ctx))
		require(inside.Add(1) == 1, "one holder at a time")
		require(must(client(i+1).Txn(ctx).If(mutex.IsOwner()).Commit()).Succeeded, "it owns the lock")
		other := concurrency.NewMutex(session(i+1), "go/mutex")
		require(errors.Is(other.TryLock(ctx), concurrency.ErrLocked), "TryLock fails")
		inside.Add(-1)
		if i%2 == 0 {
			check(mutex.Unlock(ctx))
		}
		check(own.Close())
	})
}

func checkElection() {
	first := concurrency.NewElection(session(0), "go/election")
	second := concurrency.NewElection(session(1), "go/election")
	check(first.Campaign(ctx, "a"))
	leaders := concurrency.NewElection(session(1), "go/election").Observe(ctx)
	sees := func(value string) { require(string((<-leaders).Kvs[0].Value) == value, value+" leads") }
	sees("a")
	won := make(chan error)
	go func() { won <- second.Campaign(ctx, "c") }()
	check(first.Proclaim(ctx, "b"))
	sees("b")
	check(first.Resign(ctx))
	check(<-won)
	sees("c")
	check(second.Resign(ctx))
}

func checkTransactionalMemory() {
	must(client(0).Put(ctx, "go/from", strings.Repeat("x", 10)))
	must(client(0).Delete(ctx, "go/to"))
	together(10, func(i int) {
		must(concurrency.NewSTM(client(i), func(memory concurrency.STM) error {
			from, to := memory.Get("go/from"), memory.Get("go/to")
			require(len(from+to) == 10, "both reads see one revision")
			memory.Put("go/from", from[1:])
			memory.Put("go/to", to+"x")
			return nil
		}))
	})
	require(len(must(client(0).Get(ctx, "go/to")).Kvs[0].Value) == 10, "no update is lost")
}

func checkConcurrency() figures {
	checkMutex()
	checkElection()
	checkTransactionalMemory()
	return figures{}
}
