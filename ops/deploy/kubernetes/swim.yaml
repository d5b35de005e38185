# Three agents that form a cluster, each with the status page, health checks and
# metrics on port 7980. ../Dockerfile builds the image; push it to your registry and
# put its name below. ../prometheus has the scrape settings. Create the key first:
#
#   swim keys generate | kubectl create secret generic swim-keys --from-file=swim=/dev/stdin
#
# A Secret is mounted for reading alone, so "swim keys rotate" refuses to work here:
# the new key would be lost. Add the new key to the Secret as the second line, run
# "swim keys reload" in each pod when it has arrived there, and do the same with the
# lines exchanged, and without the old one.
#
#   kubectl exec swim-0 -- swim doctor
apiVersion: v1
kind: Service
metadata: {name: swim, labels: {app: swim}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # pods find each other before they are ready
  selector: {app: swim}
  ports:
    - {name: swim-udp, port: 7946, protocol: UDP}
    - {name: swim-tcp, port: 7946, protocol: TCP}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: swim}
spec:
  serviceName: swim
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: swim}}
  template:
    metadata: {labels: {app: swim}}
    spec:
      terminationGracePeriodSeconds: 15 # leaving takes up to 6
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: swim
          image: example.com/swim:dev
          command: [swim]
          # The kubelet and Prometheus use the IP. Add the name of a Service or an Ingress to -http-hosts.
          args: [agent, -preset=lan, -name=$(POD), -advertise=$(IP), "-seeds=dns:swim.$(NAMESPACE).svc", -key-file=/keys/swim, -http=:7980, "-http-hosts=$(IP),localhost,127.0.0.1", -log=json]
          env:
            - {name: GOMEMLIMIT, value: 100MiB} # raise it with the limit below
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          ports:
            - {name: swim-udp, containerPort: 7946, protocol: UDP}
            - {name: swim-tcp, containerPort: 7946, protocol: TCP}
            - {name: http, containerPort: 7980}
          startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 1, failureThreshold: 30}
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 5}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 2, failureThreshold: 6}
          # No limit of the CPU: a member that is stopped by its quota looks failed.
          resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 128Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: keys, mountPath: /keys, readOnly: true}
            - {name: run, mountPath: /run/swim}
      volumes:
        - {name: keys, secret: {secretName: swim-keys, defaultMode: 0440}} # root owns it; the agent reads it by fsGroup
        - {name: run, emptyDir: {medium: Memory}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: swim}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: swim}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: swim}
spec:
  podSelector: {matchLabels: {app: swim}}
  policyTypes: [Ingress]
  ingress:
    - from: [{podSelector: {matchLabels: {app: swim}}}]
      ports: [{port: 7946, protocol: UDP}, {port: 7946, protocol: TCP}]
    # Put the namespace of your Prometheus here. The kubelet's probes need no rule.
    - from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
      ports: [{port: 7980, protocol: TCP}]
