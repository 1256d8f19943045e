package main

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"sync"

	abci "github.com/cometbft/cometbft/abci/types"
)

// A transaction ends with the key and the signature of whoever made it.
const sealBytes = ed25519.PublicKeySize + ed25519.SignatureSize

func seal(body []byte, key ed25519.PrivateKey) []byte {
	signature := ed25519.Sign(key, body)
	return append(append(body, key.Public().(ed25519.PublicKey)...), signature...)
}

func isSealed(tx []byte) bool {
	at := len(tx) - sealBytes
	return at > 0 && ed25519.Verify(tx[at:at+ed25519.PublicKeySize], tx[:at], tx[at+ed25519.PublicKeySize:])
}

// What CometBFT orders transactions for: it checks each signature once, as our validators do, and
// hashes what was committed. It executes nothing.
type app struct {
	abci.BaseApplication
	mu      sync.Mutex
	checked map[[sha256.Size]byte]bool // signature seen to hold, transaction not yet committed
	state   [sha256.Size]byte
}

func (a *app) holds(tx []byte) bool {
	id := sha256.Sum256(tx)
	a.mu.Lock()
	isKnown := a.checked[id]
	a.mu.Unlock()
	if isKnown || !isSealed(tx) {
		return isKnown
	}
	a.mu.Lock()
	a.checked[id] = true
	a.mu.Unlock()
	return true
}

func (a *app) CheckTx(_ context.Context, request *abci.RequestCheckTx) (*abci.ResponseCheckTx, error) {
	if request.Type == abci.CheckTxType_New && !a.holds(request.Tx) {
		return &abci.ResponseCheckTx{Code: 1, Log: "bad signature"}, nil
	}
	return &abci.ResponseCheckTx{GasWanted: 1}, nil
}

func (a *app) ProcessProposal(_ context.Context, request *abci.RequestProcessProposal) (*abci.ResponseProcessProposal, error) {
	for _, tx := range request.Txs {
		if !a.holds(tx) {
			return &abci.ResponseProcessProposal{Status: abci.ResponseProcessProposal_REJECT}, nil
		}
	}
	return &abci.ResponseProcessProposal{Status: abci.ResponseProcessProposal_ACCEPT}, nil
}

func (a *app) FinalizeBlock(_ context.Context, request *abci.RequestFinalizeBlock) (*abci.ResponseFinalizeBlock, error) {
	response := &abci.ResponseFinalizeBlock{}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, tx := range request.Txs {
		id := sha256.Sum256(tx)
		delete(a.checked, id)
		a.state = sha256.Sum256(append(a.state[:], id[:]...))
		response.TxResults = append(response.TxResults, &abci.ExecTxResult{})
	}
	response.AppHash = append([]byte{}, a.state[:]...)
	return response, nil
}
