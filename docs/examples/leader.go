// Becomes the leader, publishes its name, works for a while, and resigns. Standard library only.
//
//	APM2_GATEWAYS=http://127.0.10.1:2379,http://127.0.10.2:2379 go run leader.go NAME
//
// APM2_TOKEN is the caller's token, if the gateways need one.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

const (
	resource = "jobs/scheduler"
	ttl      = 30 * time.Second // enough for several slow answers and a change of gateway

	// Without an answer for this long, the next gateway is asked as well.
	hedgeAfter = 2 * time.Second
	// A gateway answers within its gateway_timeout, 10 s by default, after any wait_ms.
	answerWithin = 20 * time.Second
	pause        = 200 * time.Millisecond
)

var (
	gateways  = strings.Split(os.Getenv("APM2_GATEWAYS"), ",")
	preferred = 0 // the gateway that answered last
)

type object = map[string]any

// Refusal is a definite no: the request has had no effect.
type Refusal struct{ Code, Message string }

func (r *Refusal) Error() string { return r.Code + ": " + r.Message }

type grant struct {
	LeaseID string `json:"lease_id"`
	Token   uint64 `json:"token"`
	LeftMs  int64  `json:"left_ms"`
}

func attempt(ctx context.Context, url, key string, body []byte, timeout time.Duration) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, "POST", url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", key)
	if token := os.Getenv("APM2_TOKEN"); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := (&http.Client{Timeout: timeout}).Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	switch status := response.StatusCode; {
	case status == http.StatusOK:
		return io.ReadAll(response.Body)
	case status == http.StatusTooManyRequests || status >= 500:
		return nil, fmt.Errorf("%s answered %s", url, response.Status)
	}
	refusal := &Refusal{}
	if err := json.NewDecoder(response.Body).Decode(refusal); err != nil {
		return nil, err
	}
	return nil, refusal
}

type result struct {
	gateway int
	body    []byte
	err     error
}

// post repeats a request at one gateway after the other, until it has a yes or a no. A slow gateway
// looks like a silent one, so earlier attempts stay open, and the first answer counts. All attempts
// carry the same key, so the request takes effect once.
func post(path string, input object, deadline time.Time, answer any) error {
	key := make([]byte, 16)
	if _, err := rand.Read(key); err != nil {
		return err
	}
	body, err := json.Marshal(input)
	if err != nil {
		return err
	}
	waitMs, _ := input["wait_ms"].(int)
	timeout := time.Duration(waitMs)*time.Millisecond + answerWithin
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel() // ends the attempts that are still open
	results := make(chan result, len(gateways))
	ask := func(gateway int) {
		url := gateways[gateway] + "/v1/" + path
		text, err := attempt(ctx, url, hex.EncodeToString(key), body, timeout)
		results <- result{gateway, text, err}
	}
	var idle []int
	for i := range gateways {
		idle = append(idle, (preferred+i)%len(gateways))
	}
	cause := errors.New("no gateway has answered")
	for next := time.After(0); ; {
		select {
		case <-next:
			if len(idle) > 0 {
				go ask(idle[0])
				idle, next = idle[1:], time.After(hedgeAfter)
			}
		case got := <-results:
			if cause = got.err; cause == nil {
				cause = json.Unmarshal(got.body, answer)
			}
			if _, isRefusal := cause.(*Refusal); cause == nil || isRefusal {
				preferred = got.gateway
				return cause
			}
			idle, next = append(idle, got.gateway), time.After(pause)
		case <-ctx.Done():
			return fmt.Errorf("%s is undecided, and may still take effect: %v", path, cause)
		}
	}
}

// safeUntil counts left_ms from the request, because an answer may have been under way for long. It
// leaves a second for stopping the work.
func safeUntil(asked time.Time, lease grant) time.Time {
	return asked.Add(time.Duration(lease.LeftMs)*time.Millisecond - time.Second)
}

func lead(name string) error {
	var lease grant
	wish := object{"resource": resource, "holder": name, "ttl_ms": ttl.Milliseconds()}
	wish["wait_ms"] = 60000
	if err := post("leases/acquire", wish, time.Now().Add(75*time.Second), &lease); err != nil {
		return err
	}
	// Only a deadline for the next requests: the work begins after a renewal.
	end := time.Now().Add(time.Duration(lease.LeftMs) * time.Millisecond)
	mine := object{"resource": resource, "lease_id": lease.LeaseID}

	// The object ends with the lease, so it never names a former leader.
	notice := object{"name": resource, "value": name, "lease": mine}
	if err := post("objects/put", notice, end, &object{}); err != nil {
		return err
	}
	for step := 1; step <= 3; step++ {
		renewal := object{"resource": resource, "lease_id": lease.LeaseID, "ttl_ms": ttl.Milliseconds()}
		asked := time.Now()
		if err := post("leases/renew", renewal, end, &lease); err != nil {
			return err // Lost or undecided: stop the work either way.
		}
		if end = safeUntil(asked, lease); time.Now().After(end) {
			return errors.New("the renewal was answered too late")
		}
		fmt.Printf("%s does step %d with token %d\n", name, step, lease.Token)
		time.Sleep(200 * time.Millisecond)
	}
	return post("leases/release", mine, end, &object{})
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: leader NAME")
	}
	if err := lead(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}
