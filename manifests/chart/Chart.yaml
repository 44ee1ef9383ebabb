apiVersion: v2
name: kubectl-chain
description: One organisation's node of a kubectl-chain committee
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: '>=1.30.0-0'
home: https://kubectl-chain.dev
