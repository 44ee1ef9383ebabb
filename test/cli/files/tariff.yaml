apiVersion: kubectl-chain.dev/v1alpha1
kind: Tariff
metadata: { name: main }
spec:
  currency: EUR
  accounts: [{ name: all, payer: acme, namespaces: ['*'] }]
  pools:
    [{ name: general, provider: acme, nodeLabel: node-restriction.kubernetes.io/pool=general, prices: { cpu: 0.04 } }]
