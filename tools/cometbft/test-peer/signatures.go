package main

import (
	"bytes"
	"fmt"
	"os"

	"github.com/cometbft/cometbft/consensus"
)

// Prints each vote and proposal in a write-ahead log. CometBFT logs a message before it looks at it, so those that it ignored are there too.
func signatures(file string) {
	decoder := consensus.NewWALDecoder(bytes.NewReader(must(os.ReadFile(file))))
	for {
		// The log of a running or killed process may end within a record.
		record, err := decoder.Decode()
		if err != nil {
			return
		}
		info := must(consensus.WALToProto(record.Msg)).GetMsgInfo()
		if info == nil {
			continue
		}
		if message := info.Msg.GetVote(); message != nil {
			v := message.Vote
			printLine(map[string]any{
				"signer": fmt.Sprintf("%x", v.ValidatorAddress), "height": v.Height, "round": v.Round, "type": v.Type.String(),
				"content": fmt.Sprintf("%x", v.BlockID.Hash), "isOwn": info.PeerID == "",
			})
		}
		// A round has one proposer, and a proposal does not name it.
		if message := info.Msg.GetProposal(); message != nil {
			p := message.Proposal
			printLine(map[string]any{
				"signer": "", "height": p.Height, "round": p.Round, "type": p.Type.String(),
				"content": fmt.Sprintf("%x %d", p.BlockID.Hash, p.PolRound), "isOwn": info.PeerID == "",
			})
		}
	}
}
