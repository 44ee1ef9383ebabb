apiVersion: v1
kind: ConfigMap
metadata: { name: prices, namespace: shop }
data: { tea: cheap }
