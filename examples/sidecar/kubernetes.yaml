# The service account needs the policy of `tenure table print --grant candidate=reports`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reports
spec:
  replicas: 2
  selector:
    matchLabels: { app: reports }
  template:
    metadata:
      labels: { app: reports }
    spec:
      serviceAccountName: reports
      initContainers:
        - name: agent
          image: registry.example.com/tenure-agent:1
          restartPolicy: Always # a sidecar (Kubernetes 1.29 or later): it is restarted alone, and stopped last
          args: [agent, reports, --no-token] # it listens on the pod's loopback address only
          env:
            - { name: TENURE_TABLE, value: tenure }
            - { name: AWS_REGION, value: eu-west-1 }
      containers:
        - name: reporter
          image: registry.example.com/reporter:1
          command: [python3, reporter.py]
