# A program with the library inside. It starts its node with the values from its
# environment, and serves the handler of package ops/status on port 8080:
#
#   swim.Config{
#       Name: os.Getenv("POD"), Bind: ":7946", Advertise: os.Getenv("IP"),
#       Seeds: []string{os.Getenv("SEEDS")},
#   }
apiVersion: v1
kind: Service
metadata: {name: app-members, labels: {app: app}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # pods find each other before they are ready
  selector: {app: app}
  ports:
    - {name: swim-udp, port: 7946, protocol: UDP}
    - {name: swim-tcp, port: 7946, protocol: TCP}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  replicas: 3
  strategy: {rollingUpdate: {maxUnavailable: 1, maxSurge: 1}}
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
        - name: app
          image: example.com/app:dev
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: SEEDS, value: app-members}
          ports:
            - {name: swim-udp, containerPort: 7946, protocol: UDP}
            - {name: swim-tcp, containerPort: 7946, protocol: TCP}
            - {name: http, containerPort: 8080}
          startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 1, failureThreshold: 30}
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 5}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 2, failureThreshold: 6}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 256Mi}}
