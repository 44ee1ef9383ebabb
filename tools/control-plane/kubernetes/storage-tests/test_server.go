// Package testserver takes the place of the package of this name in k8s.io/apiserver, which starts an etcd for each test. This one asks the
// program that runs the tests for an empty store.
package testserver

import (
	"bufio"
	"encoding/json"
	"net"
	"os"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest"
	"google.golang.org/grpc"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
)

// NewTestConfig returns settings that RunEtcd ignores.
func NewTestConfig(testing.TB) *embed.Config {
	return &embed.Config{}
}

// RunEtcd returns a client of an empty store. The store lives as long as the connection to STORE_PROVIDER, on which it was requested.
func RunEtcd(t testing.TB, _ *embed.Config) *kubernetes.Client {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	provider, err := net.Dial("unix", os.Getenv("STORE_PROVIDER"))
	check(err)
	t.Cleanup(func() { provider.Close() })
	line, err := bufio.NewReader(provider).ReadBytes('\n')
	check(err)
	var store struct{ URL, CAFile, CertFile, KeyFile string }
	check(json.Unmarshal(line, &store))

	tlsConfig, err := transport.TLSInfo{TrustedCAFile: store.CAFile, CertFile: store.CertFile, KeyFile: store.KeyFile}.ClientConfig()
	check(err)
	client, err := kubernetes.New(clientv3.Config{
		TLS:         tlsConfig,
		Endpoints:   []string{store.URL},
		DialTimeout: time.Minute,
		DialOptions: []grpc.DialOption{grpc.WithBlock()},
		Logger:      zaptest.NewLogger(t, zaptest.Level(zapcore.ErrorLevel)).Named("etcd-client"),
	})
	check(err)
	// Or it would dial a port that a later store may get.
	t.Cleanup(func() { client.Close() })
	client.KV = storagetesting.NewKVRecorder(client.KV)
	client.Kubernetes = storagetesting.NewKubernetesRecorder(client.Kubernetes)
	return client
}
