# What runs in shop before the installation of screens.test.ts.
apiVersion: v1
kind: ServiceAccount
metadata: { name: default, namespace: shop }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: prices, namespace: shop }
data: { tea: '3' }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: 'nginx:1.27', envFrom: [{ secretRef: { name: db } }] }]
---
apiVersion: v1
kind: Pod
metadata:
  name: web-6d4b7-x7k2p
  namespace: shop
  ownerReferences: [{ apiVersion: apps/v1, kind: ReplicaSet, name: web-6d4b7, uid: web, controller: true }]
spec:
  containers: [{ name: web, image: 'nginx:1.27' }]
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: billing, namespace: shop }
spec:
  schedule: '@monthly'
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{ name: billing, image: 'billing:3' }]
