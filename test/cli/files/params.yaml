apiVersion: kubectl-chain.dev/v1alpha1
kind: ChainParams
spec: { blockTxsMax: 1000 }
