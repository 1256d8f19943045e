// Four CometBFT validators on loopback addresses NET.1 to NET.4, and a load for them.
//
//	cometbft init DIR NET         keys and genesis
//	cometbft node DIR NET I       runs one validator until it is told to end
//	cometbft load NET (--rate N | --window N) [--seconds S] [--bytes N]
package main

import (
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cometbft/cometbft/config"
	"github.com/cometbft/cometbft/libs/log"
	"github.com/cometbft/cometbft/node"
	"github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/privval"
	"github.com/cometbft/cometbft/proxy"
	"github.com/cometbft/cometbft/types"
)

const validators = 4

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "cometbft:", err)
		os.Exit(1)
	}
}

// The defaults, but for what only waits: no pause after a block, ten times shorter naps of the
// threads that pass votes on, and no limit on what a peer may send.
func settings(dir, net string, i int) *config.Config {
	c := config.DefaultConfig()
	c.SetRoot(filepath.Join(dir, fmt.Sprint("n", i)))
	c.RPC.ListenAddress = fmt.Sprintf("tcp://%s.%d:26657", net, i)
	c.P2P.ListenAddress = fmt.Sprintf("tcp://%s.%d:26656", net, i)
	c.P2P.AddrBookStrict = false
	c.P2P.AllowDuplicateIP = true
	c.P2P.PexReactor = false
	c.P2P.FlushThrottleTimeout = time.Millisecond
	c.P2P.SendRate, c.P2P.RecvRate = 1<<30, 1<<30
	c.Consensus.CreateEmptyBlocks = false
	c.Consensus.TimeoutCommit = 0
	c.Consensus.SkipTimeoutCommit = true
	c.Consensus.PeerGossipSleepDuration = 10 * time.Millisecond
	return c
}

func peersFile(c *config.Config) string { return filepath.Join(c.RootDir, "peers") }

func initialise(dir, net string) {
	genesis := &types.GenesisDoc{ChainID: "bench", GenesisTime: time.Now(), InitialHeight: 1,
		ConsensusParams: types.DefaultConsensusParams()}
	addresses := make([]string, validators)
	for i := range addresses {
		c := settings(dir, net, i+1)
		config.EnsureRoot(c.RootDir)
		key, err := privval.LoadOrGenFilePV(c.PrivValidatorKeyFile(), c.PrivValidatorStateFile()).GetPubKey()
		must(err)
		genesis.Validators = append(genesis.Validators, types.GenesisValidator{PubKey: key, Power: 1})
		id, err := p2p.LoadOrGenNodeKey(c.NodeKeyFile())
		must(err)
		addresses[i] = p2p.IDAddressString(id.ID(), strings.TrimPrefix(c.P2P.ListenAddress, "tcp://"))
	}
	for i := range addresses {
		c := settings(dir, net, i+1)
		must(genesis.SaveAs(c.GenesisFile()))
		others := append(append([]string{}, addresses[:i]...), addresses[i+1:]...)
		must(os.WriteFile(peersFile(c), []byte(strings.Join(others, ",")), 0o600))
	}
}

func run(dir, net string, i int) {
	c := settings(dir, net, i)
	peers, err := os.ReadFile(peersFile(c))
	must(err)
	c.P2P.PersistentPeers = string(peers)
	id, err := p2p.LoadNodeKey(c.NodeKeyFile())
	must(err)
	n, err := node.NewNode(c, privval.LoadFilePV(c.PrivValidatorKeyFile(), c.PrivValidatorStateFile()), id,
		proxy.NewConnSyncLocalClientCreator(&app{checked: map[[32]byte]bool{}}),
		node.DefaultGenesisDocProviderFunc(c), config.DefaultDBProvider,
		node.DefaultMetricsProvider(c.Instrumentation),
		log.NewFilter(log.NewTMLogger(log.NewSyncWriter(os.Stderr)), log.AllowError()))
	must(err)
	must(n.Start())
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	<-end
	must(n.Stop())
}

func main() {
	words := os.Args[1:]
	switch {
	case len(words) == 3 && words[0] == "init":
		initialise(words[1], words[2])
	case len(words) == 4 && words[0] == "node":
		i, err := strconv.Atoi(words[3])
		must(err)
		run(words[1], words[2], i)
	case len(words) > 2 && words[0] == "load":
		load(words[1], words[2:])
	default:
		fmt.Fprintln(os.Stderr, "usage: cometbft init DIR NET | node DIR NET I | load NET ...")
		os.Exit(64)
	}
}
