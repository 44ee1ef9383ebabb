apiVersion: batch/v1
kind: Job
metadata: { name: count, namespace: shop }
spec:
  template:
    spec: { restartPolicy: Never, containers: [{ name: count, image: count }] }
