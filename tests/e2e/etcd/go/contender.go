package main

// The contenders in Go of the drill in ../../one_holder, whose README has the protocol.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/v3/concurrency"
	"golang.org/x/sys/unix"
)

type facts map[string]any

// A mutex or an election.
type contest struct {
	enter, leave func(context.Context) error
	key          func() string
}

func monotonic() float64 {
	var now unix.Timespec
	check(unix.ClockGettime(unix.CLOCK_MONOTONIC, &now))
	return float64(now.Nano()) / 1e9
}

func report(event string, line facts) {
	line["name"], line["event"] = os.Getenv("CONTENDER"), event
	check(json.NewEncoder(os.Stdout).Encode(line))
}

func readOrders(orders chan<- byte) {
	for letter := make([]byte, 1); failure(os.Stdin.Read(letter)) == nil; {
		orders <- letter[0]
	}
	orders <- 'q'
}

// The session's own keep-alives do not tell when they were sent, and so promise no time.
func renew(own *concurrency.Session, timeout time.Duration) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sent := monotonic()
	switch answer, err := client(0).KeepAliveOnce(limited, own.Lease()); {
	case err == nil:
		report("renewed", facts{"at": sent, "until": sent + float64(answer.TTL)})
	case errors.Is(err, rpctypes.ErrLeaseNotFound):
		report("lost", facts{"at": sent, "told": monotonic()})
	default:
		report("unsure", facts{"at": sent, "why": err.Error()})
	}
}

func hold(own *concurrency.Session, ttl time.Duration) {
	orders := make(chan byte)
	go readOrders(orders)
	for due := time.After(ttl / 4); ; {
		order := byte('r')
		select {
		case order = <-orders:
		case <-due:
		}
		switch order {
		case 'r':
			renew(own, ttl/3)
			due = time.After(ttl / 4)
		case 's':
			own.Orphan()
			due = nil
		default:
			return
		}
	}
}

// Campaign also returns if the candidate's key has ended meanwhile, so this looks at the key.
func await(own *concurrency.Session, lock contest) (token int64, err error) {
	if err := lock.enter(own.Ctx()); err != nil {
		return 0, err
	}
	found, err := client(0).Get(own.Ctx(), lock.key())
	if err != nil {
		return 0, err
	}
	if len(found.Kvs) == 0 {
		return 0, concurrency.ErrSessionExpired
	}
	return found.Kvs[0].CreateRevision, nil
}

func contend(newContest func(*concurrency.Session, string) contest) figures {
	seconds := must(strconv.Atoi(os.Getenv("TTL_S")))
	ttl := time.Duration(seconds) * time.Second
	own := must(concurrency.NewSession(client(0), concurrency.WithTTL(seconds)))
	lock := newContest(own, os.Getenv("ETCD_LOCK"))
	report("asking", facts{})
	token, err := await(own, lock)
	if err != nil {
		log.Fatal(errors.Join(own.Close(), err))
	}
	holder := fmt.Sprintf("etcd:%x", own.Lease())
	report("granted", facts{"at": monotonic(), "token": token, "holder": holder})
	hold(own, ttl)
	limited, cancel := context.WithTimeout(ctx, ttl)
	err = errors.Join(lock.leave(limited), own.Close())
	cancel()
	log.Print("released: ", err)
	os.Exit(0) // the drill reads only reports
	return nil
}

func contendForMutex() figures {
	return contend(func(own *concurrency.Session, name string) contest {
		mutex := concurrency.NewMutex(own, name)
		return contest{mutex.Lock, mutex.Unlock, mutex.Key}
	})
}

func contendInElection() figures {
	return contend(func(own *concurrency.Session, name string) contest {
		election := concurrency.NewElection(own, name)
		campaign := func(until context.Context) error { return election.Campaign(until, "leader") }
		return contest{campaign, election.Resign, election.Key}
	})
}
