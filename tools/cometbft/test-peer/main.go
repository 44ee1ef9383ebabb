// What the fault tests run beside a validator, built from CometBFT's own packages:
//
//	test-peer signer CHAIN_ID HOST:PORT KEY_FILE STATE_FILE
//	test-peer twin CHAIN_ID ID@HOST:PORT KEY_FILE NODE_SEED_HEX
//	test-peer signatures WAL_FILE...
package main

import (
	"encoding/json"
	"log"
	"os"
)

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: test-peer signer|twin|signatures ...")
	}
	switch command, args := os.Args[1], os.Args[2:]; {
	case command == "signer" && len(args) == 4:
		signer(args[0], args[1], args[2], args[3])
	case command == "twin" && len(args) == 4:
		twin(args[0], args[1], args[2], args[3])
	case command == "signatures":
		for _, file := range args {
			signatures(file)
		}
	default:
		log.Fatalf("unknown command, or wrong number of arguments: %v", os.Args[1:])
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func printLine(fields map[string]any) {
	check(json.NewEncoder(os.Stdout).Encode(fields))
}
