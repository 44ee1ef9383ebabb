apiVersion: kubectl-chain.dev/v1alpha1
kind: SentryConfig
org: acme
genesisFile: orgs/acme/genesis.json
dataDir: sentry
key: sentry.pem
nodes: { caFile: api-ca.pem }
engine: { listen: '127.0.0.1:0' }
