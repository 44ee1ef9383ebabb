package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	recording "go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	prefix = "/history/"
	// Few keys, so that writes conflict.
	keyCount           = 6
	writersPerEndpoint = 2
	requestTimeout     = 5 * time.Second
	// For the steps before and after the faults, which must succeed.
	healthyTimeout = 2 * time.Minute
	// The checker copies the whole state at each step, so a history must stay within some thousands of operations.
	pause = 40 * time.Millisecond
)

type endpoint struct{ URL, CAFile, CertFile, KeyFile string }

type recorder struct {
	start  time.Time
	ids    identity.Provider
	values atomic.Int64
	// Up to here the complete watch has seen every event. Nothing later is compacted, so the outcome of every write becomes known.
	watched atomic.Int64
	clients []*client
}

// A client talks to one node, and makes one request at a time.
type client struct {
	*recorder
	node       int
	etcd       *clientv3.Client
	random     *rand.Rand
	operations *model.AppendableHistory
	watches    []model.WatchOperation
}

// record prints a line "write NODE", "event NODE" or "compaction NODE" for each success, by which the caller paces its faults.
func record(endpoints []endpoint, seed uint64, untilEnd func()) (histories []history) {
	r := &recorder{start: time.Now(), ids: identity.NewIDProvider()}
	connect := func(node int) *client { return r.connect(endpoints[node], node, seed) }
	// etcd's checker demands that the first and the last write succeed.
	outer := connect(0)
	outer.mustPut()

	var running, auditing sync.WaitGroup
	traffic, stopTraffic := context.WithCancel(context.Background())
	audit, stopAudit := context.WithCancel(context.Background())
	repeat := func(group *sync.WaitGroup, ctx context.Context, step func(context.Context)) {
		group.Go(func() {
			for ctx.Err() == nil {
				step(ctx)
				time.Sleep(pause)
			}
		})
	}
	r.watched.Store(1)
	repeat(&auditing, audit, connect(0).watchEverything)
	for node := range endpoints {
		for range writersPerEndpoint {
			repeat(&running, traffic, connect(node).readThenWrite)
		}
		repeat(&running, traffic, connect(node).listThenWatch)
	}
	untilEnd()
	stopTraffic()
	running.Wait()

	last := outer.mustPut()
	for since := time.Now(); r.watched.Load() < last; time.Sleep(pause) {
		if time.Since(since) > healthyTimeout {
			log.Fatalf("the watch stays at revision %d of %d", r.watched.Load(), last)
		}
	}
	stopAudit()
	auditing.Wait()

	for _, c := range r.clients {
		h := history{Watches: c.watches}
		for _, op := range c.operations.History.Operations() {
			h.Operations = append(h.Operations, operation{op.ClientId, op.Call, op.Return, op.Input.(model.EtcdRequest), op.Output.(model.MaybeEtcdResponse)})
		}
		histories = append(histories, h)
	}
	return histories
}

func (r *recorder) connect(to endpoint, node int, seed uint64) *client {
	redial := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1, MaxDelay: time.Second}, MinConnectTimeout: requestTimeout}
	c := &client{
		recorder: r,
		node:     node,
		etcd: value(clientv3.New(clientv3.Config{
			Endpoints:   []string{to.URL},
			TLS:         value(transport.TLSInfo{TrustedCAFile: to.CAFile, CertFile: to.CertFile, KeyFile: to.KeyFile}.ClientConfig()),
			DialOptions: []grpc.DialOption{grpc.WithConnectParams(redial)},
			Logger:      zap.NewNop(),
		})),
		random:     rand.New(rand.NewPCG(seed, uint64(len(r.clients)))),
		operations: model.NewAppendableHistory(r.ids),
	}
	r.clients = append(r.clients, c)
	return c
}

func (r *recorder) now() time.Duration { return time.Since(r.start) }

// No value is written twice, so an event tells which request caused it.
func (r *recorder) newValue() string { return fmt.Sprint(r.values.Add(1)) }

func (c *client) mustPut() int64 {
	ctx, cancel := context.WithTimeout(context.Background(), healthyTimeout)
	defer cancel()
	for {
		key, content, call := prefix+"outer", c.newValue(), c.now()
		response, err := c.etcd.Put(ctx, key, content)
		c.operations.AppendPut(key, content, call, c.now(), response, err)
		if err == nil {
			return response.Header.Revision
		}
		must(ctx.Err())
		time.Sleep(time.Second)
	}
}

func (c *client) get(key, end string, revision, limit int64) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	call := c.now()
	response, err := c.etcd.Get(ctx, key, clientv3.WithRange(end), clientv3.WithRev(revision), clientv3.WithLimit(limit))
	c.operations.AppendRange(key, end, revision, limit, call, c.now(), response, err)
	return response, err
}

// As the API server does: a write compares the revision that was read, and a conflict returns the current value.
func (c *client) readThenWrite(context.Context) {
	key := fmt.Sprint(prefix, c.random.IntN(keyCount))
	read, err := c.get(key, "", 0, 0)
	if err != nil {
		return
	}
	var base int64
	if len(read.Kvs) > 0 {
		base = read.Kvs[0].ModRevision
	}
	switch choice := c.random.IntN(20); {
	case choice == 0:
		c.compact(c.watched.Load() - c.random.Int64N(10))
	case choice < 3:
		c.get(prefix, clientv3.GetPrefixRangeEnd(prefix), max(1, read.Header.Revision-c.random.Int64N(20)), c.random.Int64N(4))
	case choice < 6 && base != 0:
		c.write(key, base, clientv3.OpDelete(key))
	default:
		c.write(key, base, clientv3.OpPut(key, c.newValue()))
	}
}

func (c *client) write(key string, base int64, op clientv3.Op) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	compare := clientv3.Compare(clientv3.ModRevision(key), "=", base)
	call := c.now()
	response, err := c.etcd.Txn(ctx).If(compare).Then(op).Else(clientv3.OpGet(key)).Commit()
	c.operations.AppendTxn([]clientv3.Cmp{compare}, []clientv3.Op{op}, []clientv3.Op{clientv3.OpGet(key)}, call, c.now(), response, err)
	if err == nil && response.Succeeded {
		fmt.Println("write", c.node)
	}
}

func (c *client) compact(revision int64) {
	if revision < 1 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	call := c.now()
	response, err := c.etcd.Compact(ctx, revision)
	c.operations.AppendCompact(revision, call, c.now(), response, err)
	if err == nil {
		fmt.Println("compaction", c.node)
	}
}

// As a watch cache does, though from a little earlier, and for a short time.
func (c *client) listThenWatch(ctx context.Context) {
	list, err := c.get(prefix, clientv3.GetPrefixRangeEnd(prefix), 0, 0)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(200+c.random.IntN(3000))*time.Millisecond)
	defer cancel()
	request := model.WatchRequest{Key: prefix, WithPrefix: true, Revision: max(1, list.Header.Revision+1-c.random.Int64N(10))}
	if c.random.IntN(3) == 0 {
		request.Key, request.WithPrefix = fmt.Sprint(prefix, c.random.IntN(keyCount)), false
	}
	c.watch(clientv3.WithRequireLeader(ctx), request, func(int64) { fmt.Println("event", c.node) })
}

func (c *client) watchEverything(ctx context.Context) {
	c.watch(ctx, model.WatchRequest{Key: prefix, WithPrefix: true, Revision: c.watched.Load() + 1}, c.watched.Store)
}

func (c *client) watch(ctx context.Context, request model.WatchRequest, onEvents func(revision int64)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request.WithPrevKV, request.WithProgressNotify = true, true
	options := []clientv3.OpOption{clientv3.WithRev(request.Revision), clientv3.WithPrevKV(), clientv3.WithProgressNotify()}
	if request.WithPrefix {
		options = append(options, clientv3.WithPrefix())
	}
	responses := c.etcd.Watch(ctx, request.Key, options...)
	go func() {
		for ctx.Err() == nil {
			c.etcd.RequestProgress(ctx)
			time.Sleep(5 * pause)
		}
	}()
	watch := model.WatchOperation{Request: request}
	for response := range responses {
		watch.Responses = append(watch.Responses, recording.ToWatchResponse(response, c.start))
		if count := len(response.Events); count > 0 {
			onEvents(response.Events[count-1].Kv.ModRevision)
		}
	}
	c.watches = append(c.watches, watch)
}
