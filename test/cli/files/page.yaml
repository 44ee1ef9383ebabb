apiVersion: kubectl-chain.dev/v1alpha1
kind: PageConfig
genesisFile: production.invitation.json
member: { org: acme, key: page.pem, passphraseFile: passphrase }
listen: 127.0.0.1:0
