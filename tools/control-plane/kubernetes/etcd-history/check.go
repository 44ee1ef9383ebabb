package main

import (
	"os"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
)

// check ends the process. If the history is wrong, it leaves porcupine's picture of it.
func check(histories []history, picture string) {
	// etcd's checker reports to a test, and tests parse the command line.
	os.Args = os.Args[:1]
	everything := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(everything, []testing.InternalTest{{Name: "history", F: func(t *testing.T) {
		var reports []report.ClientReport
		for id, h := range histories {
			r := report.ClientReport{ClientID: id, Watch: h.Watches}
			for _, op := range h.Operations {
				r.KeyValue = append(r.KeyValue, porcupine.Operation{ClientId: op.Stream, Call: op.Call, Return: op.Return, Input: op.Request, Output: op.Response})
			}
			reports = append(reports, r)
		}
		config := validate.Config{ExpectRevisionUnique: true}
		draw := validate.ValidateAndReturnVisualize(t, zap.NewExample(), config, reports, storedWrites(t, histories), 5*time.Minute)
		if t.Failed() {
			must(draw(picture))
		}
	}}}, nil, nil)
}

// storedWrites lists the request that caused each revision; etcd's tests read this from its log. The answers to the writers decide, so that the watches
// are checked against another source. Only a write that got no answer is looked up by its event.
func storedWrites(t *testing.T, histories []history) (writes []model.EtcdRequest) {
	byRevision := map[int64]model.EtcdRequest{}
	compacted := map[int64]bool{}
	var unanswered []model.EtcdRequest
	for _, h := range histories {
		for _, op := range h.Operations {
			switch {
			case op.Request.Type == model.Compact:
				compacted[op.Request.Compact.Revision] = true
			case op.Request.Type != model.Txn:
			case op.Response.Error != "":
				unanswered = append(unanswered, op.Request)
			case !op.Response.Txn.Failure:
				if _, taken := byRevision[op.Response.Revision]; taken {
					t.Fatalf("two writes got revision %d", op.Response.Revision)
				}
				byRevision[op.Response.Revision] = op.Request
			}
		}
	}
	for _, h := range histories {
		for _, watch := range h.Watches {
			for _, response := range watch.Responses {
				for _, event := range response.Events {
					// etcd's rules allow this at any revision, but it ends a watch of the API server.
					if !event.IsCreate && event.PrevValue == nil && !compacted[event.Revision] {
						t.Fatalf("the event of revision %d lacks the previous value", event.Revision)
					}
					for _, request := range unanswered {
						if _, known := byRevision[event.Revision]; !known && causes(request.Txn, event) {
							byRevision[event.Revision] = request
						}
					}
				}
			}
		}
	}
	for revision := int64(2); len(writes) < len(byRevision); revision++ {
		request, known := byRevision[revision]
		if !known {
			t.Fatalf("no request explains revision %d", revision)
		}
		writes = append(writes, request)
	}
	return writes
}

func causes(txn *model.TxnRequest, event model.WatchEvent) bool {
	op := txn.OperationsOnSuccess[0]
	if event.Type == model.PutOperation {
		return op.Type == event.Type && op.Put.Key == event.Key && op.Put.Value == event.Value
	}
	return op.Type == event.Type && op.Delete.Key == event.Key && event.PrevValue != nil && txn.Conditions[0].ExpectedRevision == event.PrevValue.ModRevision
}
