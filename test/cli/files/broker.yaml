apiVersion: kubectl-chain.dev/v1alpha1
kind: BrokerConfig
dataDir: broker
genesisFile: production.invitation.json
member: { org: acme, name: broker, key: broker.pem, passphraseFile: passphrase }
platform: { username: platform, passwordFile: passphrase }
