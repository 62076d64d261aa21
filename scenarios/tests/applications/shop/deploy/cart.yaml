apiVersion: v1
kind: ServiceAccount
metadata: {name: cart}
---
apiVersion: v1
kind: Secret
metadata: {name: cart-keys}
stringData: {session: example}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart}
spec:
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec:
      serviceAccountName: cart
      securityContext: {runAsNonRoot: true}
      containers:
      - name: cart
        image: images.acme.io/shop/cart:2.0.1
        ports: [{containerPort: 7070}]
        env:
        - {name: REDIS, value: "cache:6379"}
        - {name: KEY, valueFrom: {secretKeyRef: {name: cart-keys, key: session}}}
        readinessProbe: {grpc: {port: 7070}}
---
apiVersion: v1
kind: Service
metadata: {name: cart}
spec:
  selector: {app: cart}
  ports: [{port: 7070, targetPort: 7070}]
