// Command etcd-history records what clients of an empty store see, and checks it with the model of etcd's own robustness tests.
//
//	etcd-history record FILE SEED <endpoints   The first line of the input is a JSON list of endpoints; the end of the input ends the recording.
//	etcd-history check FILE                    Exit code 0 if the history is linearizable and keeps the guarantees of watches.
package main

import (
	"bufio"
	"encoding/json"
	"io"
	"log"
	"os"
	"strconv"

	"go.etcd.io/etcd/tests/v3/robustness/model"
)

// The history of one client. Unlike etcd's report it has no untyped fields, so it can be read back.
type history struct {
	Operations []operation
	Watches    []model.WatchOperation
}

type operation struct {
	Stream       int
	Call, Return int64
	Request      model.EtcdRequest
	Response     model.MaybeEtcdResponse
}

func main() {
	var histories []history
	switch {
	case len(os.Args) == 4 && os.Args[1] == "record":
		input := bufio.NewReader(os.Stdin)
		var endpoints []endpoint
		must(json.Unmarshal(value(input.ReadBytes('\n')), &endpoints))
		histories = record(endpoints, value(strconv.ParseUint(os.Args[3], 10, 64)), func() { io.Copy(io.Discard, input) })
		must(os.WriteFile(os.Args[2], value(json.Marshal(histories)), 0o600))
	case len(os.Args) == 3 && os.Args[1] == "check":
		must(json.Unmarshal(value(os.ReadFile(os.Args[2])), &histories))
		check(histories, os.Args[2]+".html")
	default:
		log.Fatal("usage: etcd-history record FILE SEED | check FILE")
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func value[T any](result T, err error) T {
	must(err)
	return result
}
