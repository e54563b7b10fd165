# A leader and a standby on Kubernetes. See docs/elections/containers.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: billing
  annotations:
    # The role needs the policies of `tenure table print --grant candidate=billing --grant roster=billing`.
    # IRSA. With EKS Pod Identity, omit the annotation.
    eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/billing-candidate
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 2 # a leader and a standby
  selector:
    matchLabels: { app: billing }
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } # start a new standby before stopping the leader
  template:
    metadata:
      labels: { app: billing }
    spec:
      serviceAccountName: billing
      shareProcessNamespace: true # the pod's pause container is the init process
      terminationGracePeriodSeconds: 30 # more than renewMs plus the time to stop the work
      topologySpreadConstraints: # keep the pods on different nodes
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing }
      containers:
        - name: billing
          image: registry.example.com/billing:1
          # The program sets `guardian: true`. The script, from examples/ecs-service, lets the guardian outlive a crash.
          # It kills the program's other children, unless they are detached.
          args: [sh, start.sh, node, server.mjs]
          ports:
            - { name: wake, containerPort: 7655, protocol: UDP } # a NetworkPolicy must allow it between these pods
          env:
            - { name: TENURE_ELECTION, value: billing }
            - { name: TENURE_TABLE, value: tenure }
            - { name: TENURE_WAKE_PORT, value: "7655" }
            - { name: AWS_REGION, value: eu-west-1 }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 256Mi } # no CPU limit: throttling pauses the process
