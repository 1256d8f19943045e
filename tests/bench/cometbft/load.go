package main

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sort"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

const (
	asked       = validators - 1 // the last one may be killed
	warmUp      = time.Second
	drain       = 10 * time.Second
	stockBytes  = 256 << 20
	mostASecond = 10000

	mostBlocksASecond = 500
)

// A run: like tests/bench/load it signs everything first, and says the same things in the end.
// A transaction is final when the first validator announces a block with it.
type bench struct {
	stock   [][]byte
	submit  []*websocket.Conn
	slots   chan struct{} // nil: open loop
	perS    int
	seconds time.Duration

	mu              sync.Mutex
	started         []time.Time
	isDone          []bool
	first, end      time.Time // of what counts
	last            time.Time
	gap             time.Duration
	took            []time.Duration
	sent, done      int
	measured, wrong int
}

func dial(net string, i int) *websocket.Conn {
	conn, _, err := websocket.DefaultDialer.Dial(fmt.Sprintf("ws://%s.%d:26657/websocket", net, i), nil)
	must(err)
	return conn
}

func makeStock(n, bytes int) [][]byte {
	_, key, err := ed25519.GenerateKey(nil)
	must(err)
	stock := make([][]byte, min(n, stockBytes/bytes))
	for i := range stock {
		body := make([]byte, bytes-sealBytes, bytes)
		binary.BigEndian.PutUint64(body, uint64(i))
		stock[i] = seal(body, key)
	}
	return stock
}

// finish takes note of an outcome; false: of one that is known, or of another run's.
func (b *bench) finish(i int, isFinal bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if i >= b.sent || b.isDone[i] {
		return
	}
	b.isDone[i] = true
	b.done++
	if b.slots != nil {
		<-b.slots
	}
	if !isFinal {
		b.wrong++
		return
	}
	now := time.Now()
	if !b.last.IsZero() {
		b.gap = max(b.gap, now.Sub(b.last))
	}
	b.last = now
	if now.After(b.first) && now.Before(b.end) {
		b.measured++
	}
	if b.started[i].After(b.first) {
		b.took = append(b.took, now.Sub(b.started[i]))
	}
}

// watch reads blocks as they are announced.
func (b *bench) watch(conn *websocket.Conn, isReady chan<- bool) {
	var event struct {
		Result struct {
			Data struct {
				Value struct {
					Block struct{ Data struct{ Txs [][]byte } }
				}
			}
		}
	}
	must(conn.WriteMessage(websocket.TextMessage, []byte(
		`{"jsonrpc":"2.0","id":0,"method":"subscribe","params":{"query":"tm.event='NewBlock'"}}`)))
	_, _, err := conn.ReadMessage()
	must(err)
	isReady <- true
	for {
		event.Result.Data.Value.Block.Data.Txs = nil
		must(conn.ReadJSON(&event))
		for _, tx := range event.Result.Data.Value.Block.Data.Txs {
			b.finish(int(binary.BigEndian.Uint64(tx)), true)
		}
	}
}

// refusals reads what a validator says to each transaction; only a no matters.
func (b *bench) refusals(conn *websocket.Conn) {
	var answer struct {
		ID     int
		Error  json.RawMessage
		Result struct{ Code int }
	}
	for {
		answer.Error, answer.Result.Code = nil, 0
		must(conn.ReadJSON(&answer))
		if answer.Error != nil || answer.Result.Code != 0 {
			fmt.Fprintln(os.Stderr, "cometbft: refused:", string(answer.Error), answer.Result.Code)
			b.finish(answer.ID, false)
		}
	}
}

func (b *bench) send(i int, started time.Time) {
	b.mu.Lock()
	b.started[i] = started
	b.sent = i + 1
	b.mu.Unlock()
	must(b.submit[i%asked].WriteMessage(websocket.TextMessage, []byte(fmt.Sprintf(
		`{"jsonrpc":"2.0","id":%d,"method":"broadcast_tx_sync","params":{"tx":"%s"}}`,
		i, base64.StdEncoding.EncodeToString(b.stock[i])))))
}

func (b *bench) sendAll() {
	begin := time.Now()
	b.first, b.end = begin.Add(warmUp), begin.Add(b.seconds)
	for i := range b.stock {
		started := begin.Add(time.Duration(i) * time.Second / time.Duration(b.perS))
		if b.slots == nil {
			time.Sleep(time.Until(started))
		} else {
			select {
			case b.slots <- struct{}{}:
			case <-time.After(time.Until(b.end)):
			}
			started = time.Now()
		}
		if !time.Now().Before(b.end) {
			return
		}
		b.send(i, started)
	}
	if b.slots != nil {
		must(fmt.Errorf("all %d transactions were sent before the end: the figures are too low", len(b.stock)))
	}
}

func (b *bench) report() {
	for until := b.end.Add(drain); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
		b.mu.Lock()
		isOver := b.done == b.sent
		b.mu.Unlock()
		if isOver {
			break
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.took) == 0 {
		must(fmt.Errorf("no transaction was committed"))
	}
	sort.Slice(b.took, func(i, j int) bool { return b.took[i] < b.took[j] })
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	fmt.Printf(`{"per_s": %.1f, "p50_ms": %.2f, "p99_ms": %.2f, "longest_gap_ms": %.1f, "sent": %d, "failed": %d}`+"\n",
		float64(b.measured)/b.end.Sub(b.first).Seconds(), ms(b.took[len(b.took)/2]),
		ms(b.took[len(b.took)*99/100]), ms(b.gap), b.sent, b.wrong+b.sent-b.done)
}

func load(net string, words []string) {
	flags := flag.NewFlagSet("load", flag.ExitOnError)
	rate := flags.Int("rate", 0, "transactions a second")
	window := flags.Int("window", 0, "transactions under way at once")
	seconds := flags.Int("seconds", 10, "that it takes, the first for warming up")
	bytes := flags.Int("bytes", 300, "of a transaction")
	must(flags.Parse(words))
	if (*rate == 0) == (*window == 0) || *bytes <= sealBytes+8 || *seconds < 2 {
		flags.Usage()
		os.Exit(64)
	}
	b := &bench{perS: max(*rate, 1), seconds: time.Duration(*seconds) * time.Second}
	n := *rate * *seconds
	if *window > 0 {
		b.slots = make(chan struct{}, *window)
		n = min(mostASecond, mostBlocksASecond**window) * *seconds
	}
	b.stock = makeStock(n, *bytes)
	b.started, b.isDone = make([]time.Time, len(b.stock)), make([]bool, len(b.stock))
	isReady := make(chan bool)
	go b.watch(dial(net, 1), isReady)
	<-isReady
	for i := 1; i <= asked; i++ {
		b.submit = append(b.submit, dial(net, i))
		go b.refusals(b.submit[i-1])
	}
	b.sendAll()
	b.report()
}
