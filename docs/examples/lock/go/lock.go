// Runs a command under a lock, with the fencing token in APM2_LEASE_TOKEN, through etcd's client.
//
//	APM2_GATEWAYS=http://127.0.10.1:2379,http://127.0.10.2:2379 go run . NAME COMMAND...
//
// APM2_CALLER and APM2_TOKEN are the caller's name and token, if the gateways need them.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var errLost = errors.New("the lock is lost")

// withLock waits for the lock. The context of the work ends when the lock is lost.
func withLock(client *etcd.Client, name string, work func(context.Context, int64) error) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(15))
	if err != nil {
		return err
	}
	defer session.Close() // ends the lease, and with it the lock
	held := session.Ctx()

	mutex := concurrency.NewMutex(session, name)
	if err := mutex.Lock(held); err != nil {
		return err
	}
	// The token is the revision at which this holder's key was created.
	own, err := client.Get(held, mutex.Key())
	if err != nil {
		return err
	}
	if len(own.Kvs) == 0 {
		return errLost
	}
	err = work(held, own.Kvs[0].CreateRevision)
	if held.Err() != nil {
		return errLost
	}
	return err
}

// A paused process learns of a loss too late, so the command has to show the token to a fence.
func runCommand(held context.Context, token int64) error {
	command := exec.CommandContext(held, os.Args[2], os.Args[3:]...)
	command.Env = append(os.Environ(), fmt.Sprintf("APM2_LEASE_TOKEN=%d", token))
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	return command.Run()
}

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: lock NAME COMMAND...")
	}
	client, err := etcd.New(etcd.Config{
		Endpoints: strings.Split(os.Getenv("APM2_GATEWAYS"), ","),
		Username:  os.Getenv("APM2_CALLER"),
		Password:  os.Getenv("APM2_TOKEN"),
	})
	if err != nil {
		log.Fatal(err)
	}
	if err := errors.Join(withLock(client, os.Args[1], runCommand), client.Close()); err != nil {
		log.Fatal(err)
	}
}
