package main

import (
	"bytes"
	stded25519 "crypto/ed25519"
	"encoding/hex"
	"sync"

	"github.com/cometbft/cometbft/config"
	"github.com/cometbft/cometbft/consensus"
	"github.com/cometbft/cometbft/crypto/ed25519"
	"github.com/cometbft/cometbft/crypto/tmhash"
	"github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/privval"
	consensusproto "github.com/cometbft/cometbft/proto/tendermint/consensus"
	typesproto "github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cometbft/cometbft/types"
	"github.com/cometbft/cometbft/version"
)

// A second process with a validator's key. When its peer shows it a prevote of that validator, it prevotes for another block, once.
//
// A second CometBFT would do the same only by luck: nodes send no vote to a peer that has one of the same validator.
func twin(chainID, peer, keyFile, nodeSeed string) {
	nodeKey := p2p.NodeKey{PrivKey: ed25519.PrivKey(stded25519.NewKeyFromSeed(must(hex.DecodeString(nodeSeed))))}
	info := p2p.DefaultNodeInfo{
		ProtocolVersion: p2p.NewProtocolVersion(version.P2PProtocol, version.BlockProtocol, 0),
		DefaultNodeID:   nodeKey.ID(),
		ListenAddr:      "127.0.0.1:0",
		Network:         chainID,
		Version:         version.TMCoreSemVer,
		Channels:        []byte{consensus.StateChannel, consensus.VoteChannel},
		Moniker:         "twin",
	}
	settings := config.DefaultP2PConfig()
	transport := p2p.NewMultiplexTransport(info, nodeKey, p2p.MConnConfig(settings))
	reactor := &twinReactor{chainID: chainID, key: privval.LoadFilePVEmptyState(keyFile, "").Key}
	reactor.BaseReactor = *p2p.NewBaseReactor("twin", reactor)
	network := p2p.NewSwitch(settings, transport)
	network.AddReactor("twin", reactor)
	network.SetNodeInfo(info)
	network.SetNodeKey(&nodeKey)
	check(network.AddPersistentPeers([]string{peer}))
	check(network.Start())
	// After a failure the switch redials by itself.
	_ = network.DialPeerWithAddress(must(p2p.NewNetAddressString(peer)))
	select {}
}

type twinReactor struct {
	p2p.BaseReactor
	chainID string
	key     privval.FilePVKey
	once    sync.Once
}

func (*twinReactor) GetChannels() []*p2p.ChannelDescriptor {
	return []*p2p.ChannelDescriptor{
		{ID: consensus.StateChannel, Priority: 1, MessageType: &consensusproto.Message{}},
		{ID: consensus.VoteChannel, Priority: 1, MessageType: &consensusproto.Message{}},
	}
}

func (r *twinReactor) Receive(e p2p.Envelope) {
	switch message := e.Message.(type) {
	case *consensusproto.NewRoundStep:
		// A node sends its votes to a peer that says it is in the same round.
		e.Src.Send(p2p.Envelope{ChannelID: consensus.StateChannel, Message: message})
	case *consensusproto.Vote:
		if message.Vote.Type == typesproto.PrevoteType && bytes.Equal(message.Vote.ValidatorAddress, r.key.Address) {
			r.once.Do(func() { r.contradict(e.Src, *message.Vote) })
		}
	}
}

func (r *twinReactor) contradict(peer p2p.Peer, vote typesproto.Vote) {
	other := tmhash.Sum([]byte("another block"))
	vote.BlockID = typesproto.BlockID{Hash: other, PartSetHeader: typesproto.PartSetHeader{Total: 1, Hash: other}}
	vote.Signature = must(r.key.PrivKey.Sign(types.VoteSignBytes(r.chainID, &vote)))
	peer.Send(p2p.Envelope{ChannelID: consensus.VoteChannel, Message: &consensusproto.Vote{Vote: &vote}})
}
