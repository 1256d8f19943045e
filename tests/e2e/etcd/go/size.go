// Fills, checks and uses a large store. Its values are ConfigMaps, so that Kubernetes can list them.
package main

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"sync/atomic"

	etcd "go.etcd.io/etcd/client/v3"
)

const (
	storePrefix = "/registry/configmaps/store/"
	pageKeys    = 500
	batchKeys   = 100
)

var (
	storeKeys = flag.Int("keys", 50000, "how many keys the store has")
	storeMiB  = flag.Int("mib", 100, "the size of its keys and values")
)

func storeKey(n int) string { return fmt.Sprintf("%sk%07d", storePrefix, n) }

// The data follows from the key's number, and is random so that nothing compresses it away.
func storeValue(n int) string {
	const tail = `"}}`
	head := fmt.Sprintf(`{"kind":"ConfigMap","apiVersion":"v1",`+
		`"metadata":{"name":"k%07d","namespace":"store"},"data":{"d":"`, n)
	size := (*storeMiB<<20-1) / *storeKeys + 1 - len(storeKey(n)) - len(head) - len(tail)
	random := make([]byte, size)
	must(rand.NewChaCha8(sha256.Sum256(binary.AppendVarint(nil, int64(n)))).Read(random))
	return head + base64.StdEncoding.EncodeToString(random)[:size] + tail
}

// Keys are created in another order than that of their names, as in a real store.
func fillStore() figures {
	order := rand.New(rand.NewPCG(1, 1)).Perm(*storeKeys)
	var taken atomic.Int64
	return figures{"ms": timed(func() {
		together(8, func(i int) {
			for {
				first := int(taken.Add(batchKeys)) - batchKeys
				if first >= len(order) {
					return
				}
				if first > 0 && first%50000 == 0 {
					log.Printf("%d of %d keys written", first, len(order))
				}
				var puts []etcd.Op
				for _, n := range order[first:min(first+batchKeys, len(order))] {
					puts = append(puts, etcd.OpPut(storeKey(n), storeValue(n)))
				}
				must(client(i).Txn(ctx).Then(puts...).Commit())
			}
		})
	})}
}

func storePage(i, first int, limit, revision int64) *etcd.GetResponse {
	return must(client(i).Get(ctx, storeKey(first), etcd.WithLimit(limit), etcd.WithRev(revision),
		etcd.WithRange(etcd.GetPrefixRangeEnd(storePrefix))))
}

// Reads all pages at one revision, while another key changes.
func checkStore() figures {
	revision := storePage(0, 0, 1, 0).Header.Revision
	return figures{"ms": timed(func() {
		for n := 0; n < *storeKeys; {
			must(client(0).Put(ctx, "checking", value))
			page := storePage(0, n, 10*pageKeys, revision)
			require(page.Count == int64(*storeKeys-n) && len(page.Kvs) > 0, "all keys are there")
			for _, kv := range page.Kvs {
				require(string(kv.Key) == storeKey(n) && string(kv.Value) == storeValue(n),
					"each key has its value")
				n++
			}
		}
	})}
}

func putInStore(i int) {
	n := rand.IntN(*storeKeys)
	must(client(i).Put(ctx, storeKey(n), storeValue(n)))
}

func storePuts() figures { return repeat(64, putInStore) }

func storeGets() figures {
	return repeat(64, func(i int) {
		found := must(client(i).Get(ctx, storeKey(rand.IntN(*storeKeys))))
		require(len(found.Kvs) == 1, "the key is there")
	})
}

func storePages() figures {
	return repeat(4, func(i int) {
		page := storePage(i, rand.IntN(*storeKeys-pageKeys), pageKeys, 0)
		require(len(page.Kvs) == pageKeys, "the page is full")
	})
}
