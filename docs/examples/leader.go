// Becomes the leader, publishes its name, works for a while, and resigns. Standard library only.
//
//	APM2_GATEWAYS=http://127.0.10.1:2379,http://127.0.10.2:2379 go run leader.go NAME
//
// APM2_TOKEN is the caller's token, if the gateways need one.
package main

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

const (
	resource = "jobs/scheduler"
	ttl      = 10 * time.Second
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

func attempt(url, key string, body []byte, timeout time.Duration, answer any) error {
	request, err := http.NewRequest("POST", url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", key)
	if token := os.Getenv("APM2_TOKEN"); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := (&http.Client{Timeout: timeout}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch status := response.StatusCode; {
	case status == http.StatusOK:
		return json.NewDecoder(response.Body).Decode(answer)
	case status == http.StatusTooManyRequests || status >= 500:
		return fmt.Errorf("%s answered %s", url, response.Status)
	}
	refusal := &Refusal{}
	if err := json.NewDecoder(response.Body).Decode(refusal); err != nil {
		return err
	}
	return refusal
}

// post repeats a request at one gateway after the other, until it has a yes or a no. All attempts
// carry the same key, so the request takes effect once.
func post(path string, input object, deadline time.Time, answer any) error {
	gateways := strings.Split(os.Getenv("APM2_GATEWAYS"), ",")
	key := make([]byte, 16)
	if _, err := rand.Read(key); err != nil {
		return err
	}
	body, err := json.Marshal(input)
	if err != nil {
		return err
	}
	for i := 0; time.Until(deadline) > 0; i++ {
		url := gateways[i%len(gateways)] + "/v1/" + path
		err = attempt(url, hex.EncodeToString(key), body, time.Until(deadline), answer)
		if _, isRefusal := err.(*Refusal); err == nil || isRefusal {
			return err
		}
		time.Sleep(200 * time.Millisecond)
	}
	return fmt.Errorf("%s is undecided, and may still take effect: %v", path, err)
}

// safeUntil leaves a second for the answer's way from the gateway, and for stopping the work.
func safeUntil(lease grant) time.Time {
	return time.Now().Add(time.Duration(lease.LeftMs)*time.Millisecond - time.Second)
}

func lead(name string) error {
	var lease grant
	wish := object{"resource": resource, "holder": name, "ttl_ms": ttl.Milliseconds()}
	wish["wait_ms"] = 60000
	if err := post("leases/acquire", wish, time.Now().Add(75*time.Second), &lease); err != nil {
		return err
	}
	end := safeUntil(lease)
	mine := object{"resource": resource, "lease_id": lease.LeaseID}

	// The object ends with the lease, so it never names a former leader.
	notice := object{"name": resource, "value": name, "lease": mine}
	if err := post("objects/put", notice, end, &object{}); err != nil {
		return err
	}
	for step := 1; step <= 3; step++ {
		renewal := object{"resource": resource, "lease_id": lease.LeaseID, "ttl_ms": ttl.Milliseconds()}
		if err := post("leases/renew", renewal, end, &lease); err != nil {
			return err // Lost or undecided: stop the work either way.
		}
		end = safeUntil(lease)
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
