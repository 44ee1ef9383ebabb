package main

import (
	"log"
	"net"
	"time"

	"github.com/cometbft/cometbft/crypto/ed25519"
	"github.com/cometbft/cometbft/libs/protoio"
	"github.com/cometbft/cometbft/privval"
	privvalproto "github.com/cometbft/cometbft/proto/tendermint/privval"
	"github.com/cometbft/cometbft/types"
)

const messageBytesMax = 10 * 1024

// A remote signer that redials for ever, as tmkms does. CometBFT's priv_val_server gives up after a second.
func signer(chainID, address, keyFile, stateFile string) {
	validator := privval.LoadFilePV(keyFile, stateFile)
	dial := privval.DialTCPFn(address, time.Hour, ed25519.GenPrivKey())
	for {
		if conn, err := dial(); err == nil {
			serve(conn, validator, chainID)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func serve(conn net.Conn, validator types.PrivValidator, chainID string) {
	defer conn.Close()
	reader, writer := protoio.NewDelimitedReader(conn, messageBytesMax), protoio.NewDelimitedWriter(conn)
	for {
		var request privvalproto.Message
		if _, err := reader.ReadMsg(&request); err != nil {
			return
		}
		response, err := privval.DefaultValidationRequestHandler(validator, request, chainID)
		if err != nil {
			log.Print(err)
		}
		if _, err := writer.WriteMsg(&response); err != nil {
			return
		}
	}
}
